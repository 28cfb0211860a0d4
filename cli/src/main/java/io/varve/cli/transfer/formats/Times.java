package io.varve.cli.transfer.formats;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.TemporalAccessor;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/** Parses timestamps in tables, rejecting ambiguous ones. */
final class Times {
  /** Databases leave out the minutes of an offset, and some its colon. */
  private static final DateTimeFormatter FORMAT =
      new DateTimeFormatterBuilder()
          .append(DateTimeFormatter.ISO_LOCAL_DATE)
          .optionalStart()
          .appendLiteral('T')
          .append(DateTimeFormatter.ISO_LOCAL_TIME)
          .appendPattern("[XXXXX][XX][X]")
          .optionalEnd()
          .toFormatter(Locale.ROOT)
          .withResolverStyle(ResolverStyle.STRICT);

  private static final Pattern BLANK_BEFORE_TIME = Pattern.compile("(?<=\\d) +(?=\\d)");
  private static final Pattern UTC = Pattern.compile(" ?(UTC|GMT|z)$");
  private static final Pattern BLANK_BEFORE_OFFSET = Pattern.compile(" +(?=[-+Z])");

  private final Optional<ZoneId> zone;

  /** {@code zone} applies to times without an offset. */
  Times(Optional<ZoneId> zone) {
    this.zone = zone;
  }

  /**
   * Parses a timestamp.
   *
   * @throws EntryException if it is malformed or ambiguous
   */
  Instant read(String text) {
    TemporalAccessor time;
    try {
      time =
          FORMAT.parseBest(
              normal(text), OffsetDateTime::from, LocalDateTime::from, LocalDate::from);
    } catch (DateTimeException e) {
      throw new EntryException(
          "'"
              + text
              + "' is not a valid time: use 2026-11-21T10:15:30Z or 2026-11-21 10:15:30;"
              + " choose another column with --time, or none with --time ''");
    }
    if (time instanceof OffsetDateTime whole) {
      return whole.toInstant();
    }
    LocalDateTime local = time instanceof LocalDate day ? day.atStartOfDay() : (LocalDateTime) time;
    ZoneId said =
        zone.orElseThrow(() ->
            new EntryException(
                "the time '"
                    + text
                    + "' has no time zone: pass one, such as --zone UTC or --zone"
                    + " Europe/Oslo"));
    List<ZoneOffset> offsets = said.getRules().getValidOffsets(local);
    if (offsets.size() != 1 && !(time instanceof LocalDate)) {
      throw EntryException.ambiguous(
          "the time '"
              + text
              + "' "
              + (offsets.isEmpty() ? "does not exist" : "is ambiguous")
              + " in "
              + said
              + " because of a clock change: add its UTC offset");
    }
    return local.atZone(said).toInstant();
  }

  private static String normal(String text) {
    String time = BLANK_BEFORE_TIME.matcher(text.strip()).replaceFirst("T");
    return BLANK_BEFORE_OFFSET.matcher(UTC.matcher(time).replaceFirst("Z")).replaceFirst("");
  }
}
