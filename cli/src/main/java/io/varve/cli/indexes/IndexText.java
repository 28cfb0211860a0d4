package io.varve.cli.indexes;

import io.varve.cli.text.Counts;
import io.varve.client.Index;
import io.varve.client.IndexStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Describes field indexes for people. */
public final class IndexText {
  private IndexText() {}

  /** Describes a definition without its name, such as "data /coupon of OrderPlaced". */
  public static String fields(Index index) {
    return index.fields().stream().map(IndexText::field).collect(Collectors.joining(", "))
        + (index.ignoreCase() ? ", ignoring case" : "");
  }

  private static String field(Index.Field field) {
    String place =
        switch (field.place()) {
          case DATA -> "data";
          case METADATA -> "metadata";
          case EVENT_ID -> "id";
        };
    return place
        + (field.pointer().isEmpty() ? "" : " " + field.pointer())
        + (field.types().isEmpty() ? "" : " of " + String.join("|", field.types()));
  }

  /** The completed fraction of a build or drop, 0 to 1. */
  static double progress(IndexStatus status) {
    return 1 - (double) status.remainingPositions() / Math.max(1, status.totalPositions());
  }

  static String state(IndexStatus status) {
    String word = status.state().name().toLowerCase(Locale.ROOT);
    return status.state() == IndexStatus.State.READY
        ? word
        : word + " (" + (int) (100 * progress(status)) + "%)";
  }

  static List<String> warnings(IndexStatus status) {
    List<String> warnings = new ArrayList<>();
    if (status.state() == IndexStatus.State.READY && status.indexedEvents() == 0) {
      warnings.add(
          "Warning: no event has a value in "
              + fields(status.definition())
              + ". If that is misspelled, drop the index and create it again.");
    }
    if (status.unindexableEvents() > 0) {
      warnings.add(
          "Warning: "
              + Counts.of(status.unindexableEvents(), "event")
              + " could not be indexed: not JSON, neither a string nor an integer, or over a limit. Newest positions: "
              + status.unindexablePositions());
    }
    if (status.newestExpired() > 0) {
      warnings.add(
          "Warning: expired events may have had a value, so reads by this index report a gap up to position "
              + status.newestExpired()
              + ", and decisions fail. An index of only the types that never expire (--type) has no gap.");
    }
    return warnings;
  }
}
