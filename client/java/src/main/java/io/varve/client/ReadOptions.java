package io.varve.client;

import io.varve.client.internal.text.Names;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Options for a read. Create them with {@link #builder()}; the default is the whole log, oldest
 * first.
 *
 * @param source only events of this source; cannot be combined with {@code filter}
 * @param filter only matching events
 * @param fromPosition the start position, inclusive; cannot be combined with {@code fromVersion}.
 *     Empty = the first event, or the last when reading backward
 * @param fromVersion the start version in the selected source, inclusive
 * @param backward whether to read newest first
 * @param limit the maximum number of events; 0 = unlimited
 * @param consistency the consistency level
 * @param deadline how long the read may go without progress, including retries; empty = the
 *     client's deadline
 * @param tellMissing see {@link Builder#tellMissing}
 * @param tellErasures see {@link Builder#tellErasures}
 */
public record ReadOptions(
    Optional<String> source,
    Optional<Filter> filter,
    OptionalLong fromPosition,
    OptionalLong fromVersion,
    boolean backward,
    long limit,
    ReadConsistency consistency,
    Optional<Duration> deadline,
    boolean tellMissing,
    boolean tellErasures) {

  public ReadOptions {
    Objects.requireNonNull(source, "source").ifPresent(named -> Names.require(named, "source"));
    Objects.requireNonNull(filter, "filter");
    Objects.requireNonNull(fromPosition, "fromPosition");
    Objects.requireNonNull(fromVersion, "fromVersion");
    Objects.requireNonNull(consistency, "consistency");
    deadline.ifPresent(d -> Durations.requirePositive(d, "deadline"));
    if (source.isPresent() && filter.isPresent()) {
      throw new IllegalArgumentException("specify a source or a filter, not both");
    }
    if (fromPosition.isPresent() && fromVersion.isPresent()) {
      throw new IllegalArgumentException("start from a position or a version, not both");
    }
    if (fromVersion.isPresent() && source.isEmpty()) {
      throw new IllegalArgumentException("a version to start from needs a source");
    }
    if (fromPosition.orElse(0) < 0 || fromVersion.orElse(0) < 0 || limit < 0) {
      throw new IllegalArgumentException("positions, versions and limits must not be negative");
    }
  }

  /** The whole log, oldest first. */
  public static ReadOptions wholeLog() {
    return builder().build();
  }

  /** All events of one source, oldest first. */
  public static ReadOptions ofSource(String source) {
    return builder().source(source).build();
  }

  /** All events that match a filter, oldest first. */
  public static ReadOptions matching(Filter filter) {
    return builder().filter(filter).build();
  }

  /** Returns a builder. Defaults: the whole log, oldest first, linearizable. */
  public static Builder builder() {
    return new Builder();
  }

  /** Builds {@link ReadOptions}. Not thread-safe. */
  public static final class Builder {
    private Optional<String> source = Optional.empty();
    private Optional<Filter> filter = Optional.empty();
    private OptionalLong fromPosition = OptionalLong.empty();
    private OptionalLong fromVersion = OptionalLong.empty();
    private boolean backward;
    private long limit;
    private ReadConsistency consistency = ReadConsistency.linearizable();
    private Optional<Duration> deadline = Optional.empty();

    private boolean tellMissing;
    private boolean tellErasures;

    private Builder() {}

    /** Only events of this source. */
    public Builder source(String source) {
      this.source = Optional.of(source);
      return this;
    }

    /** Only events that match. */
    public Builder filter(Filter filter) {
      this.filter = Optional.of(filter);
      return this;
    }

    /** Starts with this position, inclusive. */
    public Builder fromPosition(long position) {
      this.fromPosition = OptionalLong.of(position);
      return this;
    }

    /** Starts with this version of the selected source, inclusive. */
    public Builder fromVersion(long version) {
      this.fromVersion = OptionalLong.of(version);
      return this;
    }

    /** Newest first. */
    public Builder backward() {
      this.backward = true;
      return this;
    }

    /** Sets the maximum number of events; 0 = unlimited. */
    public Builder limit(long limit) {
      this.limit = limit;
      return this;
    }

    /** Sets the consistency level. */
    public Builder consistency(ReadConsistency consistency) {
      this.consistency = Objects.requireNonNull(consistency, "consistency");
      return this;
    }

    /** How long the read may go without progress, retries included. Positive. */
    public Builder deadline(Duration deadline) {
      this.deadline = Optional.of(Durations.requirePositive(deadline, "deadline"));
      return this;
    }

    /**
     * Delivers a {@linkplain Event#isMissing gap marker} in place of expired events. Otherwise the
     * read fails there with {@link EventsGoneException}.
     */
    public Builder tellMissing() {
      this.tellMissing = true;
      return this;
    }

    /**
     * Also delivers the {@link ErasureNotice}s and {@link FieldErasureNotice}s of all sources that
     * the filter can match.
     */
    public Builder tellErasures() {
      this.tellErasures = true;
      return this;
    }

    /**
     * Builds the options.
     *
     * @throws IllegalArgumentException if they conflict or a number is negative
     */
    public ReadOptions build() {
      return new ReadOptions(
          source,
          filter,
          fromPosition,
          fromVersion,
          backward,
          limit,
          consistency,
          deadline,
          tellMissing,
          tellErasures);
    }
  }
}
