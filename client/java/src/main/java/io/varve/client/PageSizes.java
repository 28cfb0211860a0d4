package io.varve.client;

/** Validates page sizes. */
final class PageSizes {

  private PageSizes() {}

  static void require(int pageSize, int max) {
    if (pageSize < 1 || pageSize > max) {
      throw new IllegalArgumentException("page size must be 1 to " + max + ": " + pageSize);
    }
  }
}
