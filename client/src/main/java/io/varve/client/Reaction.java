package io.varve.client;

import java.util.Objects;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names a delivered event, so that an append in reaction to it lands once, however often the event
 * is delivered. The log that is appended to remembers, for each group and source, the version that
 * was reacted to last. An append that is not above it is {@linkplain
 * AppendResult.Appended#doneBefore done before}. So one event has one reaction in each log.
 *
 * @param group the {@linkplain Group#id id} of the group
 * @param log the name of the event's log
 * @param source the event's source
 * @param version the event's version, from 1
 */
public record Reaction(UUID group, String log, String source, long version) {
  private static final Pattern TEXT =
      Pattern.compile(
          "([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}):([^:]+):([0-9]{1,18}):(.+)",
          Pattern.DOTALL);

  public Reaction {
    Objects.requireNonNull(group, "group");
    Objects.requireNonNull(log, "log");
    if (source.isEmpty() || version < 1) {
      throw new IllegalArgumentException(
          "only an event with a source and a version can be reacted to");
    }
  }

  /**
   * The reaction that {@link #text} has written.
   *
   * @throws IllegalArgumentException if the text is none
   */
  public static Reaction parse(String text) {
    Matcher parts = TEXT.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "a reaction is GROUP-ID:LOG:VERSION:SOURCE, as a delivery has it");
    }
    return new Reaction(
        UUID.fromString(parts.group(1)),
        parts.group(2),
        parts.group(4),
        Long.parseLong(parts.group(3)));
  }

  /** As HTTP and the command line have it. */
  public String text() {
    return group + ":" + log + ":" + version + ":" + source;
  }
}
