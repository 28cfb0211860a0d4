package io.varve.client.internal.api;

/** Validates page sizes. */
public final class PageSizes {

  private PageSizes() {}

  public static void require(int pageSize, int max) {
    if (pageSize < 1 || pageSize > max) {
      throw new IllegalArgumentException("page size must be 1 to " + max + ": " + pageSize);
    }
  }
}
