package io.varve.statemachine;

import com.google.protobuf.ByteString;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.ImageSummary;
import io.varve.proto.v1.Reaction;
import java.util.List;

/** A log's rows with keys that are independent of its number, so that any store can take them. */
public interface LogImage {
  /** The number of key ranges. The first has the event records. */
  int SECTIONS = 12;

  /**
   * Some rows of a section.
   *
   * @param next where the section continues, on any node; empty at its end
   */
  record Rows(ByteString encoded, int count, ByteString next) {}

  /**
   * Reads rows until they exceed {@code maxBytes}. The log must not change between calls, and its
   * index tails must be written.
   *
   * @param from empty, or an earlier result's {@code next}
   */
  Rows read(int section, ByteString from, int maxBytes);

  /**
   * Decodes rows that came from another store, and returns their number.
   *
   * @throws StoreException if one is malformed or outside the section
   */
  int check(int section, ByteString rows);

  /**
   * The identity, head and chain hash.
   *
   * @throws StoreException if the log has no state or settings
   */
  ImageSummary summary();

  /** The number of event records that the head and the totals imply. */
  long events();

  /** What a cluster must support to hold these rows, highest level first. */
  List<Capability> capabilities();

  /** One mark of each group and consumed log that this log has reactions of. */
  List<Reaction> reactions();
}
