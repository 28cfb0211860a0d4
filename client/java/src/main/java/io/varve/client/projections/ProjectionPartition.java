package io.varve.client.projections;

import io.varve.client.internal.projections.stores.StoreChecks;

/**
 * Identifies one partition of one generation of a projection. Each has its own checkpoint.
 *
 * @param projection the projection's name: 1 to 100 letters, digits, {@code .}, {@code _} and
 *     {@code -}
 * @param generation the generation, starting at 1
 * @param number the partition number, starting at 0
 */
public record ProjectionPartition(String projection, int generation, int number) {

  /** The maximum length of a projection name, in characters. */
  public static final int MAX_NAME_LENGTH = 100;

  public ProjectionPartition {
    StoreChecks.requireName(projection);
    StoreChecks.requireGeneration(generation);
    if (number < 0 || number >= Projection.MAX_PARTITIONS) {
      throw new IllegalArgumentException(
          "a partition number must be 0 to " + (Projection.MAX_PARTITIONS - 1) + ": " + number);
    }
  }

  @Override
  public String toString() {
    return projection + "/" + generation + "/" + number;
  }
}
