package io.varve.client;

import java.util.Objects;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a delivered event, so that an append in reaction to it commits once even if the event
 * is redelivered. For each group and source, the target log stores the last version reacted to. A
 * reaction to that version or an earlier one is reported as {@linkplain
 * AppendResult.Appended#doneBefore done before}, so an event has at most one reaction per log.
 *
 * @param group the {@linkplain Group#id id} of the group
 * @param log the name of the event's log
 * @param source the event's source
 * @param version the event's version, from 1
 * @param causationId for {@link VarveClient.Builder#causation}; empty = record no cause. Like the
 *     correlation id, it is not part of the {@link #text} or of equality
 * @param correlationId recorded with the causation id
 */
public record Reaction(
    UUID group, String log, String source, long version, String causationId, String correlationId) {
  private static final Pattern TEXT =
      Pattern.compile(
          "([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}):([^:]+):([0-9]{1,18}):(.+)",
          Pattern.DOTALL);

  public Reaction {
    Objects.requireNonNull(group, "group");
    Objects.requireNonNull(log, "log");
    Objects.requireNonNull(causationId, "causationId");
    Objects.requireNonNull(correlationId, "correlationId");
    if (source.isEmpty() || version < 1) {
      throw new IllegalArgumentException(
          "only an event with a source and a version can be reacted to");
    }
  }

  /** Creates a reaction that records no cause. */
  public Reaction(UUID group, String log, String source, long version) {
    this(group, log, source, version, "", "");
  }

  /**
   * Parses the output of {@link #text}.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  public static Reaction parse(String text) {
    Matcher parts = TEXT.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "a reaction must be GROUP-ID:LOG:VERSION:SOURCE, as given in the delivery");
    }
    return new Reaction(
        UUID.fromString(parts.group(1)),
        parts.group(2),
        parts.group(4),
        Long.parseLong(parts.group(3)));
  }

  /** Returns the text form used by HTTP and the command line. */
  public String text() {
    return group + ":" + log + ":" + version + ":" + source;
  }

  @Override
  public final boolean equals(@Nullable Object other) {
    return other instanceof Reaction that
        && group.equals(that.group)
        && log.equals(that.log)
        && source.equals(that.source)
        && version == that.version;
  }

  @Override
  public final int hashCode() {
    return Objects.hash(group, log, source, version);
  }

  /** Omits the cause's ids, which may be personal data. */
  @Override
  public final String toString() {
    return "Reaction[group="
        + group
        + ", log="
        + log
        + ", source="
        + source
        + ", version="
        + version
        + "]";
  }
}
