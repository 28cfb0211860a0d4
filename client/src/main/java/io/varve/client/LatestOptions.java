package io.varve.client;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * Which newest events to read: one per key of a source, or of all sources of a prefix. Make one
 * with {@link #ofSource}, {@link #builder} or {@link #under}.
 *
 * @param source the source; empty if there is a {@code sourcePrefix}
 * @param keyPrefix only keys that begin with this; empty = all
 * @param afterKey only keys greater than this, by their bytes; empty = from the first
 * @param asOf 0 = the state to read is the one at the first answer; otherwise a position that must
 *     have been applied: what {@link LatestPage#asOf()} of the first page said
 * @param pageSize at most this many events a page, 1 to 1,000
 * @param consistency how fresh the first page must be
 * @param deadline how long one page may take, retries included; empty = the client's deadline
 * @param sourcePrefix all sources that begin with this, by name; empty = only {@code source}
 * @param afterSource with a prefix: go on in this source after {@code afterKey}, or behind it if
 *     that is empty; empty = from the first
 */
public record LatestOptions(
    String source,
    String keyPrefix,
    String afterKey,
    long asOf,
    int pageSize,
    ReadConsistency consistency,
    Optional<Duration> deadline,
    String sourcePrefix,
    String afterSource) {

  /** The largest page. */
  public static final int MAX_PAGE_SIZE = 1_000;

  public LatestOptions {
    Objects.requireNonNull(source, "source");
    Objects.requireNonNull(keyPrefix, "keyPrefix");
    Objects.requireNonNull(afterKey, "afterKey");
    Objects.requireNonNull(consistency, "consistency");
    Objects.requireNonNull(sourcePrefix, "sourcePrefix");
    Objects.requireNonNull(afterSource, "afterSource");
    deadline.ifPresent(d -> Durations.requirePositive(d, "deadline"));
    if (asOf < 0) {
      throw new IllegalArgumentException("a position is never negative: " + asOf);
    }
    PageSizes.require(pageSize, MAX_PAGE_SIZE);
  }

  /** For one source. */
  public LatestOptions(
      String source,
      String keyPrefix,
      String afterKey,
      long asOf,
      int pageSize,
      ReadConsistency consistency,
      Optional<Duration> deadline) {
    this(source, keyPrefix, afterKey, asOf, pageSize, consistency, deadline, "", "");
  }

  /** Every key of a source, linearizable. */
  public static LatestOptions ofSource(String source) {
    return builder(source).build();
  }

  /** Starts with every key of a source, linearizable, in the largest pages. */
  public static Builder builder(String source) {
    return new Builder(source, "");
  }

  /**
   * Starts with every key of all sources that begin with a prefix. Nodes of earlier releases refuse
   * it as invalid.
   */
  public static Builder under(String sourcePrefix) {
    return new Builder("", sourcePrefix);
  }

  /** Builds {@link LatestOptions}. Not thread-safe. */
  public static final class Builder {
    private final String source;
    private final String sourcePrefix;
    private String afterSource = "";
    private String keyPrefix = "";
    private String afterKey = "";
    private long asOf;
    private int pageSize = MAX_PAGE_SIZE;
    private ReadConsistency consistency = ReadConsistency.linearizable();
    private Optional<Duration> deadline = Optional.empty();

    private Builder(String source, String sourcePrefix) {
      this.source = source;
      this.sourcePrefix = sourcePrefix;
    }

    /** With a prefix of sources: goes on in this one after {@link #afterKey}, or else behind it. */
    public Builder afterSource(String name) {
      this.afterSource = name;
      return this;
    }

    /** Only keys that begin with this. */
    public Builder keyPrefix(String prefix) {
      this.keyPrefix = prefix;
      return this;
    }

    /** Only keys greater than this, by their bytes. */
    public Builder afterKey(String key) {
      this.afterKey = key;
      return this;
    }

    /** The {@link LatestPage#asOf()} of a first page, to read a later one. */
    public Builder asOf(long position) {
      this.asOf = position;
      return this;
    }

    /** At most this many events a page, 1 to 1,000. */
    public Builder pageSize(int events) {
      this.pageSize = events;
      return this;
    }

    /** How fresh the first page must be. */
    public Builder consistency(ReadConsistency consistency) {
      this.consistency = consistency;
      return this;
    }

    /** How long one page may take, retries included. Positive. */
    public Builder deadline(Duration deadline) {
      this.deadline = Optional.of(deadline);
      return this;
    }

    /**
     * The options.
     *
     * @throws IllegalArgumentException if one of them is out of its range
     */
    public LatestOptions build() {
      return new LatestOptions(
          source,
          keyPrefix,
          afterKey,
          asOf,
          pageSize,
          consistency,
          deadline,
          sourcePrefix,
          afterSource);
    }
  }
}
