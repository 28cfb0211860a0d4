package io.varve.client;

import io.varve.client.internal.api.PageSizes;
import io.varve.client.internal.text.Names;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * Options for listing sources in name order. Create them with {@link #all}, {@link #withPrefix} or
 * {@link #builder}.
 *
 * @param prefix only sources with this prefix; empty = all
 * @param afterSource only names greater than this, in byte order; empty = from the first
 * @param pageSize the maximum number of sources per page, 1 to 1,000
 * @param consistency the consistency of the first page; later pages are no older
 * @param deadline the timeout per page, including retries; empty = the client's deadline
 * @param expiredFrom see {@link Builder#expiredFrom}; 0 = skip no source
 */
public record ListSourcesOptions(
    String prefix,
    String afterSource,
    int pageSize,
    ReadConsistency consistency,
    Optional<Duration> deadline,
    long expiredFrom) {

  /** The maximum page size. */
  public static final int MAX_PAGE_SIZE = 1_000;

  public ListSourcesOptions {
    Names.require(prefix, "prefix");
    Names.require(afterSource, "afterSource");
    Objects.requireNonNull(consistency, "consistency");
    deadline.ifPresent(d -> Durations.requirePositive(d, "deadline"));
    PageSizes.require(pageSize, MAX_PAGE_SIZE);
    if (expiredFrom < 0) {
      throw new IllegalArgumentException("expiredFrom must not be negative: " + expiredFrom);
    }
  }

  /** Every source. */
  public static ListSourcesOptions all() {
    return builder().build();
  }

  /** The sources whose names begin with a prefix. */
  public static ListSourcesOptions withPrefix(String prefix) {
    return builder().prefix(prefix).build();
  }

  /** Returns a builder. Defaults: every source, linearizable, maximum page size. */
  public static Builder builder() {
    return new Builder();
  }

  /** Builds {@link ListSourcesOptions}. Not thread-safe. */
  public static final class Builder {
    private String prefix = "";
    private String afterSource = "";
    private int pageSize = MAX_PAGE_SIZE;
    private ReadConsistency consistency = ReadConsistency.linearizable();
    private Optional<Duration> deadline = Optional.empty();
    private long expiredFrom;

    private Builder() {}

    /** Only sources whose names begin with this. */
    public Builder prefix(String prefix) {
      this.prefix = prefix;
      return this;
    }

    /** Only names greater than this, in byte order. */
    public Builder afterSource(String source) {
      this.afterSource = source;
      return this;
    }

    /**
     * Lets the node skip a source unless its events up to {@link SourceState#expiredUpToVersion}
     * include one at or after this position. A caller that keeps copies of events passes the
     * position of its oldest copy.
     */
    public Builder expiredFrom(long position) {
      this.expiredFrom = position;
      return this;
    }

    /** Sets the maximum number of sources per page, 1 to 1,000. */
    public Builder pageSize(int sources) {
      this.pageSize = sources;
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
    public ListSourcesOptions build() {
      return new ListSourcesOptions(
          prefix, afterSource, pageSize, consistency, deadline, expiredFrom);
    }
  }
}
