package io.varve.cli.command;

import com.google.common.collect.Comparators;
import io.varve.client.Event;
import io.varve.client.ReadConsistency;
import io.varve.client.VarveClient;
import io.varve.config.DurationText;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The flag that selects events by their recorded time. Without it, all events are selected. */
public final class SinceFlag {
  @Option(
      names = "--since",
      paramLabel = "TIME",
      converter = Parser.class,
      description = "Only events recorded at or after this time: RFC 3339, or an age such as 2h.")
  private @Nullable Instant since;

  /** Returns the first position that can be selected; at most the head plus 1. */
  public long firstPosition(VarveClient client, ReadConsistency consistency) {
    return since == null ? 1 : client.positionAt(since.minusNanos(1), consistency) + 1;
  }

  /**
   * Whether an event from {@link #firstPosition} on is selected: if the time is in the future,
   * earlier events still arrive there. Gap markers have no time, and always are.
   */
  public boolean includes(Event event) {
    return since == null || event.isMissing() || !event.recorded().isBefore(since);
  }

  static final class Parser implements ITypeConverter<Instant> {
    // The range of a protobuf Timestamp, less the nanosecond that firstPosition subtracts.
    private static final Instant MIN = Instant.parse("0001-01-01T00:00:01Z");
    private static final Instant MAX = Instant.parse("9999-12-31T23:59:59Z");

    @Override
    public Instant convert(String text) {
      try {
        Instant time =
            DurationText.parse(text)
                .map(Instant.now()::minus)
                .orElseGet(() -> TimeFlags.parse(text));
        return Comparators.max(MIN, Comparators.min(time, MAX));
      } catch (DateTimeParseException e) {
        throw new TypeConversionException(
            "'"
                + text
                + "' is neither a time such as 2026-03-01T12:00:00Z nor "
                + DurationText.SYNTAX);
      }
    }
  }
}
