package io.varve.cli.transfer;

import io.varve.client.internal.text.Printable;
import io.varve.sources.Intents;
import io.varve.sources.ShareRecords;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import io.varve.sources.TimerRecords;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Counts the entries that an import or a copy leaves out, by reason. Not thread-safe. */
final class Skipped {
  /** A reason. Its name in lower case is a JSON field. */
  enum Reason {
    INVALID("invalid entries", "correct them, and import only those under another --as"),
    ERASED("erased events", "the log has no stubs for them, so later versions shift"),
    GAPS(
        "gaps of expired events",
        "readers of the log get no gap marker, so states lack those events"),
    TIMERS("timer records", "carry pending timers over with 'varve timer import'"),
    SHARES("share records", "give the shares again with 'varve share add'"),
    INTENTS("intents and verdicts", "devices must send undecided intents again"),
    SETTINGS(
        "records of settings and access",
        "create the access tokens, retention rules, schemas and quotas again"),
    CLIENTS("client records", "register and revoke the clients again with 'varve token'"),
    REVOKED("records of revoked clients", "they stay revoked until 'varve token readmit'"),
    /** Blank lines, and records that mean nothing outside their store. */
    OTHER("", "");

    private final String what;
    private final String advice;

    Reason(String what, String advice) {
      this.what = what;
      this.advice = advice;
    }
  }

  private static final Set<String> SETTINGS_SOURCES =
      Stream.of(SystemSource.ACCESS, SystemSource.RULES, SystemSource.SCHEMAS, SystemSource.LIMITS)
          .map(SystemSource::source)
          .collect(Collectors.toUnmodifiableSet());

  private final Map<Reason, Long> counts = new EnumMap<>(Reason.class);
  private String invalidExample = "";

  void add(Reason reason) {
    counts.merge(reason, 1L, Long::sum);
  }

  void addInvalid(String place, String why) {
    add(Reason.INVALID);
    if (invalidExample.isEmpty()) {
      invalidExample = place + ": " + why;
    }
  }

  /** Counts an event that has a system source or a system type. */
  void addSystemEvent(String source, String type) {
    add(reason(source, type));
  }

  private static Reason reason(String source, String type) {
    if (type.equals(SystemType.MISSING.type())) {
      return Reason.GAPS;
    } else if (SystemType.isSystem(type)) {
      return type.equals(SystemType.ERASED.type()) ? Reason.ERASED : Reason.OTHER;
    } else if (TimerRecords.areIn(source)) {
      return Reason.TIMERS;
    } else if (ShareRecords.areIn(source)) {
      return Reason.SHARES;
    } else if (Intents.areIn(source) || Intents.verdictsAreIn(source)) {
      return Reason.INTENTS;
    } else if (source.equals(SystemSource.IDENTITY.source())) {
      return Reason.CLIENTS;
    }
    return SETTINGS_SOURCES.contains(source) ? Reason.SETTINGS : Reason.OTHER;
  }

  ImportResult report() {
    StringBuilder text = new StringBuilder();
    counts.forEach((reason, count) -> {
      if (reason != Reason.OTHER) {
        text.append(
            String.format(
                Locale.ROOT, "\nSkipped %s (%,d): %s.", reason.what, count, reason.advice));
      }
      if (reason == Reason.INVALID) {
        text.append(" One is ").append(Printable.line(invalidExample));
      }
    });
    return new ImportResult(
        out -> {
          out.writeObjectPropertyStart("skipped");
          for (Map.Entry<Reason, Long> count : counts.entrySet()) {
            out.writeNumberProperty(
                count.getKey().name().toLowerCase(Locale.ROOT), count.getValue());
          }
          out.writeEndObject();
          if (!invalidExample.isEmpty()) {
            out.writeStringProperty("invalidExample", invalidExample);
          }
        },
        text.toString());
  }
}
