package io.varve.client;

import io.varve.client.internal.text.Names;
import java.util.Objects;

/**
 * A condition on a source's version. The append need not write to that source.
 *
 * @param source the source
 * @param expected the expected version or existence
 */
public record ExpectedVersion(String source, Expected expected) implements Condition {

  public ExpectedVersion {
    Names.require(source, "source");
    Objects.requireNonNull(expected, "expected");
  }

  /**
   * The source has exactly this version; 0 = it does not exist.
   *
   * @throws IllegalArgumentException if the version is negative
   */
  public static ExpectedVersion exactly(String source, long version) {
    return new ExpectedVersion(source, new Exactly(version));
  }

  /** The source has at least one event. */
  public static ExpectedVersion exists(String source) {
    return new ExpectedVersion(source, Existence.MUST_EXIST);
  }

  /** The source has no event. */
  public static ExpectedVersion notExists(String source) {
    return new ExpectedVersion(source, Existence.MUST_NOT_EXIST);
  }

  /** An expectation about a source's version. */
  public sealed interface Expected permits Exactly, Existence {}

  /**
   * Exactly this version.
   *
   * @param version the version; 0 = the source does not exist
   */
  public record Exactly(long version) implements Expected {
    public Exactly {
      if (version < 0) {
        throw new IllegalArgumentException("version must not be negative: " + version);
      }
    }
  }

  /** Whether the source exists, whatever its version. */
  public enum Existence implements Expected {
    /** The source has at least one event. */
    MUST_EXIST,
    /** The source has no event. */
    MUST_NOT_EXIST
  }
}
