package io.varve.client.projections;

import java.util.regex.Pattern;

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

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1," + MAX_NAME_LENGTH + "}");

  public ProjectionPartition {
    requireName(projection);
    requireGeneration(generation);
    if (number < 0 || number >= Projection.MAX_PARTITIONS) {
      throw new IllegalArgumentException(
          "a partition number must be 0 to " + (Projection.MAX_PARTITIONS - 1) + ": " + number);
    }
  }

  static String requireName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "a projection name must be 1 to %d letters, digits, '.', '_' and '-': '%s'"
              .formatted(MAX_NAME_LENGTH, name));
    }
    return name;
  }

  static int requireGeneration(int generation) {
    if (generation < 1) {
      throw new IllegalArgumentException("generation must be at least 1: " + generation);
    }
    return generation;
  }

  @Override
  public String toString() {
    return projection + "/" + generation + "/" + number;
  }
}
