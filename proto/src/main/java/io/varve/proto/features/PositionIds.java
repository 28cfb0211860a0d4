package io.varve.proto.features;

import java.util.UUID;

/**
 * The append ids that clients generate: UUIDs of version 8 whose first 48 bits are the append's
 * known position. The append can only commit above that position, so a node can find it without an
 * index row.
 */
public final class PositionIds {
  /** What {@link #position} returns for any other id. */
  public static final long NONE = -1;

  private static final int POSITION_SHIFT = 16;
  private static final long VERSION_MASK = 0xF000;
  private static final long VERSION = 0x8000;
  private static final long RANDOM_MASK = 0x0FFF;

  private PositionIds() {}

  /** Returns an id with 74 of the bits of a random UUID. */
  public static UUID of(long knownPosition, UUID random) {
    return new UUID(
        knownPosition << POSITION_SHIFT | VERSION | (random.getMostSignificantBits() & RANDOM_MASK),
        random.getLeastSignificantBits());
  }

  /** The position in an id, given its first eight bytes. */
  public static long position(long idHigh) {
    return (idHigh & VERSION_MASK) == VERSION ? idHigh >>> POSITION_SHIFT : NONE;
  }
}
