package io.varve.sources;

/** The origins that Varve itself appends with. */
public final class Origins {

  /** The client id of imports and copies, whose sequence numbers record their progress. */
  public static final String IMPORT_CLIENT = "varve-import";

  private Origins() {}
}
