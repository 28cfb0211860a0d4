package io.varve.node.records;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.SystemSource;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.KeyedEventPage;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Typed access to one source of system records: lookups, paging, following and fenced writes. Each
 * read takes the log that has the source. Thread-safe.
 *
 * @param <T> a decoded record
 */
public final class SystemRecords<T> {

  private static final Logger LOG = LoggerFactory.getLogger(SystemRecords.class);
  private static final int PAGE_EVENTS = 1_000;
  private static final int PAGE_BYTES = 1 << 20;

  /** What a read does with a record that it cannot decode. */
  public enum OnMalformed {
    /** Throws {@link IllegalStateException}. For records that only the cluster can have written. */
    FAIL,
    /** Logs a warning and ignores it. For sources that callers can write, or once could. */
    SKIP
  }

  /** Decodes the events of a source. */
  public interface Decoder<T> {
    /**
     * Returns empty for an event that is no such record: one of another type, or one that a caller
     * wrote before the source was reserved.
     *
     * @throws IOException if the record is malformed; an unchecked exception means the same
     */
    Optional<T> decode(RawRecord event) throws IOException;
  }

  /** Records in key order. {@code lastKey} is set if there may be more after it. */
  public record Page<T>(List<T> records, Optional<String> lastKey) {}

  private final String source;
  private final OnMalformed onMalformed;
  private final Decoder<T> decoder;

  /** Some records are read every second, and must not be reported that often. */
  private final Cache<Long, Boolean> reported =
      CacheBuilder.newBuilder().maximumSize(PAGE_EVENTS).build();

  public SystemRecords(String source, OnMalformed onMalformed, Decoder<T> decoder) {
    this.source = source;
    this.onMalformed = onMalformed;
    this.decoder = decoder;
  }

  /** The events of a source, for readers that need no payload decoded. */
  public static SystemRecords<RawRecord> raw(SystemSource source) {
    return new SystemRecords<>(source.source(), OnMalformed.FAIL, Optional::of);
  }

  /** The source's version, which rises with every write; 0 if there was none. */
  public long version(LogReader log) {
    return log.version(source);
  }

  /** The current record of a key; empty if it has none, or a tombstone. */
  public Optional<T> get(LogReader log, String key) {
    // Of all keys with this prefix, the key itself is the first.
    return log.latest(source, key, "", 1, PAGE_BYTES).events().stream()
        .filter(event -> event.key().equals(key))
        .findFirst()
        .flatMap(this::decode);
  }

  /**
   * The current records of the keys with a prefix that follow {@code afterKey}; "" = from the
   * first.
   */
  public Page<T> page(LogReader log, String keyPrefix, String afterKey) {
    KeyedEventPage page = log.latest(source, keyPrefix, afterKey, PAGE_EVENTS, PAGE_BYTES);
    return new Page<>(
        page.events().stream().flatMap(event -> decode(event).stream()).toList(), page.lastKey());
  }

  /** The current records of all keys with a prefix. Reads one page at a time. */
  public Stream<T> all(LogReader log, String keyPrefix) {
    return Stream.iterate(
            Optional.of(page(log, keyPrefix, "")),
            Optional::isPresent,
            page -> page.flatMap(Page::lastKey).map(after -> page(log, keyPrefix, after)))
        .flatMap(page -> page.orElseThrow().records().stream());
  }

  /** The source's last event, if that is a record. */
  public Optional<T> last(LogReader log) {
    long position = log.newest(source).lastPosition();
    return position > 0 && log.event(position) instanceof StoredEvent event
        ? decode(event)
        : Optional.empty();
  }

  /** The first event after a position, if that is a record. */
  public Optional<T> firstAfter(LogReader log, long position) {
    try (EventCursor events = after(log, position)) {
      return events.next().flatMap(this::decode);
    }
  }

  /** Visits the records after a position, in log order. */
  public void forEachAfter(LogReader log, long position, Consumer<T> action) {
    try (EventCursor events = after(log, position)) {
      events.forEachRemaining(event -> decode(event).ifPresent(action));
    }
  }

  /**
   * Returns a supplier of a cached view of all current records, rebuilt when the source's version
   * increases. The view never regresses, even while the store is being refilled.
   */
  public <V> Supplier<V> follow(LogReader log, Function<Stream<T>, V> build) {
    return new Supplier<>() {
      private long version;
      private V view = build.apply(Stream.empty());

      @Override
      public synchronized V get() {
        long now = version(log);
        if (now > version) {
          view = build.apply(all(log, ""));
          version = now;
        }
        return view;
      }
    };
  }

  /** A new event of this source. */
  public NewEvent.Builder event(String type) {
    return NewEvent.newBuilder().setSource(source).setType(type);
  }

  /** Builds an append that commits only if the source is still at {@code version}. */
  public Append.Builder fenced(long version, List<NewEvent> events) {
    Append.Builder append = Append.newBuilder().addAllEvents(events);
    append.addConditionsBuilder().getExpectedVersionBuilder().setSource(source).setExactly(version);
    return append;
  }

  private EventCursor after(LogReader log, long position) {
    return log.source(
        source, log.versionAt(source, position + 1, Direction.FORWARD), Direction.FORWARD);
  }

  /** Decodes an event of this source that a client or a backup has read. */
  public Optional<T> decode(String type, String key, ByteString data) {
    return decode(new RawRecord(type, key, data, 0, 0, false));
  }

  /** Decodes an event that the caller has read from the store. */
  public Optional<T> decode(StoredEvent event) {
    return decode(RawRecord.of(event));
  }

  private Optional<T> decode(RawRecord event) {
    try {
      return decoder.decode(event);
    } catch (IOException | RuntimeException e) {
      String problem =
          "malformed record in "
              + source
              + (event.position() > 0 ? " at position " + event.position() : "");
      if (onMalformed == OnMalformed.FAIL) {
        throw new IllegalStateException(problem, e);
      }
      if (reported.asMap().put(event.position(), true) == null) {
        LOG.warn("ignoring a {}", problem);
      }
      return Optional.empty();
    }
  }
}
