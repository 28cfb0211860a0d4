package io.varve.client;

import io.varve.client.internal.api.PageSizes;
import io.varve.client.internal.text.Names;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * Options for reading the newest event of each key, in one source or in all sources with a prefix.
 * Create them with {@link #ofSource}, {@link #builder} or {@link #under}.
 *
 * @param source the source; empty if there is a {@code sourcePrefix}
 * @param keyPrefix only keys with this prefix; empty = all
 * @param afterKey only keys greater than this, in byte order; empty = from the first
 * @param asOf 0 for the first page; then that page's {@link LatestPage#asOf()}, which the node must
 *     have applied
 * @param pageSize the maximum number of events per page, 1 to 1,000
 * @param consistency the consistency of the first page
 * @param deadline the timeout per page, including retries; empty = the client's deadline
 * @param sourcePrefix read all sources with this prefix, in name order; empty = only {@code source}
 * @param afterSource with a prefix, resume in this source after {@code afterKey}, or after this
 *     source if the key is empty; empty = from the first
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

  /** The maximum page size. */
  public static final int MAX_PAGE_SIZE = 1_000;

  public LatestOptions {
    Names.require(source, "source");
    Names.require(keyPrefix, "keyPrefix");
    Names.require(afterKey, "afterKey");
    Objects.requireNonNull(consistency, "consistency");
    Names.require(sourcePrefix, "sourcePrefix");
    Names.require(afterSource, "afterSource");
    deadline.ifPresent(d -> Durations.requirePositive(d, "deadline"));
    if (asOf < 0) {
      throw new IllegalArgumentException("position must not be negative: " + asOf);
    }
    PageSizes.require(pageSize, MAX_PAGE_SIZE);
  }

  /** Every key of a source, linearizable. */
  public static LatestOptions ofSource(String source) {
    return builder(source).build();
  }

  /** Returns a builder for one source. Defaults: every key, linearizable, maximum page size. */
  public static Builder builder(String source) {
    return new Builder(source, "");
  }

  /** Returns a builder for all sources with a prefix. */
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

    /**
     * With a source prefix, resumes in this source after {@link #afterKey}, or after this source if
     * no key is set.
     */
    public Builder afterSource(String name) {
      this.afterSource = name;
      return this;
    }

    /** Only keys that begin with this. */
    public Builder keyPrefix(String prefix) {
      this.keyPrefix = prefix;
      return this;
    }

    /** Only keys greater than this, in byte order. */
    public Builder afterKey(String key) {
      this.afterKey = key;
      return this;
    }

    /** Sets the first page's {@link LatestPage#asOf()}, to read a later page. */
    public Builder asOf(long position) {
      this.asOf = position;
      return this;
    }

    /** Sets the maximum number of events per page, 1 to 1,000. */
    public Builder pageSize(int events) {
      this.pageSize = events;
      return this;
    }

    /** Sets the consistency of the first page. */
    public Builder consistency(ReadConsistency consistency) {
      this.consistency = consistency;
      return this;
    }

    /** Sets the timeout per page, including retries. Must be positive. */
    public Builder deadline(Duration deadline) {
      this.deadline = Optional.of(deadline);
      return this;
    }

    /**
     * Builds the options.
     *
     * @throws IllegalArgumentException if a value is out of range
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
