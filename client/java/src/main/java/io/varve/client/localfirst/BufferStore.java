package io.varve.client.localfirst;

import io.varve.client.internal.files.DurableFiles;
import io.varve.client.internal.json.EventJson;
import io.varve.client.internal.json.Json;
import io.varve.shaded.h2.mvstore.Cursor;
import io.varve.shaded.h2.mvstore.DataUtils;
import io.varve.shaded.h2.mvstore.MVMap;
import io.varve.shaded.h2.mvstore.MVStore;
import io.varve.shaded.h2.mvstore.MVStoreException;
import io.varve.shaded.h2.mvstore.type.DataType;
import io.varve.shaded.h2.mvstore.type.LongDataType;
import io.varve.shaded.h2.mvstore.type.StringDataType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * The buffer file, an H2 MVStore whose layout only this class knows. Each {@link #commit} is
 * atomic: after a torn write, the file opens at the last complete commit. Use from one thread at a
 * time, and never interrupt that thread, which would close the file.
 *
 * <table>
 *   <caption>Maps</caption>
 *   <tr><td>{@code meta}<td>buffer id, log identity, where that log was cut, last assigned and last sent sequence number,
 *       client id
 *   <tr><td>{@code queue}<td>sequence number → event JSON, or empty for a void (a number without an
 *       event); contiguous
 *   <tr><td>{@code seen}<td>sequence number → position of a queued event that was already pulled
 *   <tr><td>{@code problems}<td>sequence number → reason for a permanent rejection
 *   <tr><td>{@code invalid}<td>sequence number → event and its schema violation or why a restore withholds it, and whether it is superseded; the number is
 *       voided
 *   <tr><td>{@code landed}<td>position → local event that has committed but was not pulled yet
 *   <tr><td>{@code sources}<td>source → local source number, fold kind, pulled position
 *   <tr><td>{@code states}<td>source number and key or position → event JSON
 *   <tr><td>{@code intents}<td>creation order → intent and its verdict
 *   <tr><td>{@code grants}<td>the last response of {@code /v1/grants}, which can be too large to rewrite with {@code meta} on every append. Versions before 0.6 ignore or drop it
 * </table>
 */
final class BufferStore implements AutoCloseable {

  /** The size of the page cache. */
  private static final int CACHE_MIB = 4;

  private static final int COMMITS_BETWEEN_COMPACTIONS = 256;

  /** Compaction rewrites chunks below this fill rate, {@link #COMPACTION_BYTES} at a time. */
  private static final int FILL_RATE_PERCENT = 50;

  private static final int COMPACTION_BYTES = 4 << 20;
  private static final int CLOSE_COMPACTION_MILLIS = 200;

  /**
   * The files open in this process. On POSIX, closing a second descriptor of a file releases the
   * first one's lock, so a second open must not be attempted.
   */
  private static final Set<Path> OPEN = ConcurrentHashMap.newKeySet();

  private static final String FORMAT = "1";
  private static final String SCRUB = "scrub";
  private static final int COPIED_PER_COMMIT = 256;

  private final Path file;
  private final MVStore store;
  private final MVMap<String, String> meta;
  private final MVMap<Long, String> queue;
  private final MVMap<Long, Long> seen;
  private final MVMap<Long, String> problems;
  private final MVMap<Long, String> invalid;
  private final MVMap<Long, String> committed;
  private final MVMap<String, String> sources;
  private final MVMap<String, String> states;
  private final MVMap<Long, String> intents;
  private final MVMap<String, String> grants;
  private long commits;

  private BufferStore(Path file, MVStore store) {
    this.file = file;
    this.store = store;
    StringDataType text = StringDataType.INSTANCE;
    LongDataType number = LongDataType.INSTANCE;
    meta = store.openMap("meta", types(text, text));
    queue = store.openMap("queue", types(number, text));
    seen = store.openMap("seen", types(number, number));
    problems = store.openMap("problems", types(number, text));
    invalid = store.openMap("invalid", types(number, text));
    committed = store.openMap("landed", types(number, text));
    sources = store.openMap("sources", types(text, text));
    states = store.openMap("states", types(text, text));
    intents = store.openMap("intents", types(number, text));
    grants = store.openMap("grants", types(text, text));
  }

  private static <K, V> MVMap.Builder<K, V> types(DataType<K> key, DataType<V> value) {
    return new MVMap.Builder<K, V>().keyType(key).valueType(value);
  }

  /**
   * Opens or creates the file.
   *
   * @throws LocalBufferException if the file is unreadable, or already open in any process
   */
  static BufferStore open(Path file, String clientId) {
    Path real;
    try {
      OwnerOnlyFiles.make(file);
      real = file.toRealPath();
    } catch (IOException e) {
      throw new LocalBufferException("cannot create the buffer's file " + file + ": " + e, e);
    }
    if (!OPEN.add(real)) {
      throw new LocalBufferException(
          file + " is already open in this process: share one LocalBuffer", null);
    }
    boolean opened = false;
    try {
      BufferStore store = new BufferStore(real, openStore(real));
      try {
        store.begin(clientId);
        opened = true;
        return store;
      } finally {
        if (!opened) {
          store.store.closeImmediately();
        }
      }
    } finally {
      if (!opened) {
        OPEN.remove(real);
      }
    }
  }

  private static MVStore openStore(Path file) {
    try {
      return new MVStore.Builder()
          .fileName(file.toString())
          // Only commit() may write: an auto-commit, by time or by size, could separate an event
          // from its sequence number.
          .autoCommitDisabled()
          .autoCommitBufferSize(0)
          .cacheSize(CACHE_MIB)
          .open();
    } catch (MVStoreException e) {
      if (e.getErrorCode() == DataUtils.ERROR_FILE_LOCKED) {
        throw new LocalBufferException(
            file + " is open in another process. Close it there, or use another name or directory",
            e);
      }
      throw new LocalBufferException(
          file
              + " cannot be opened: "
              + e.getMessage()
              + ". If it is damaged, move it away: a new one will be created, with a new buffer id",
          e);
    }
  }

  private void begin(String clientId) {
    String format = meta.get("format");
    if (format == null) {
      meta.put("format", FORMAT);
      meta.put("client", clientId);
      meta.put("buffer", UUID.randomUUID().toString());
      meta.put("last", "0");
      commit(true);
      try {
        DurableFiles.syncName(file);
      } catch (IOException e) {
        throw new LocalBufferException("cannot fsync " + file + ": " + e, e);
      }
      return;
    }
    if (!format.equals(FORMAT)) {
      throw new LocalBufferException(
          file + " has format " + format + ", which is newer than this version understands", null);
    }
    if (!clientId.equals(meta.get("client"))) {
      throw new LocalBufferException(
          file
              + " belongs to client "
              + meta.get("client")
              + ", not to "
              + clientId
              + ": use the key it was created with, or another name or directory",
          null);
    }
  }

  /** Commits all changes; with {@code sync}, also fsyncs the file. */
  void commit(boolean sync) {
    try {
      if (store.hasUnsavedChanges()) {
        store.commit();
        if (++commits % COMMITS_BETWEEN_COMPACTIONS == 0) {
          store.compact(FILL_RATE_PERCENT, COMPACTION_BYTES);
        }
      }
      if (sync) {
        store.sync();
      }
    } catch (MVStoreException e) {
      throw new LocalBufferException("cannot write " + file + ": " + e.getMessage(), e);
    }
  }

  @Override
  public void close() {
    try {
      if (!store.isClosed() && meta.containsKey(SCRUB) && replaceByCopy()) {
        store.closeImmediately();
      } else if (!store.isClosed()) {
        store.close(CLOSE_COMPACTION_MILLIS);
      }
    } catch (MVStoreException e) {
      store.closeImmediately();
    } finally {
      OPEN.remove(file);
    }
  }

  /** Makes {@link #close} rewrite the file, so that no deleted data remains in its free space. */
  void scrubAtClose() {
    meta.put(SCRUB, "");
  }

  /** Rewrites the file while it is still locked. On failure, the next close retries. */
  private boolean replaceByCopy() {
    Path copy = file.resolveSibling(file.getFileName() + ".new");
    try {
      Files.deleteIfExists(copy);
      OwnerOnlyFiles.make(copy);
      try (MVStore into = openStore(copy)) {
        Stream.of(meta, queue, seen, problems, invalid, committed, sources, states, intents, grants)
            .forEach(map -> copy(map, into));
        into.openMap("meta", types(meta.getKeyType(), meta.getValueType())).remove(SCRUB);
        into.commit();
        into.sync();
      }
      Files.move(copy, file, StandardCopyOption.ATOMIC_MOVE);
      DurableFiles.syncName(file);
      return true;
    } catch (IOException | MVStoreException | LocalBufferException e) {
      LoggerFactory.getLogger(BufferStore.class)
          .warn("could not rewrite {}; its free space may still contain erased data", file, e);
      return false;
    }
  }

  private static <K, V> void copy(MVMap<K, V> map, MVStore into) {
    MVMap<K, V> copy = into.openMap(map.getName(), types(map.getKeyType(), map.getValueType()));
    map.forEach((key, value) -> {
      copy.put(key, value);
      if (copy.sizeAsLong() % COPIED_PER_COMMIT == 0) {
        into.commit();
      }
    });
  }

  // --- the buffer ---

  String bufferId() {
    return required("buffer");
  }

  void bufferId(String bufferId) {
    meta.put("buffer", bufferId);
  }

  Optional<UUID> logIdentity() {
    return Optional.ofNullable(meta.get("log")).map(UUID::fromString);
  }

  void logIdentity(UUID identity) {
    meta.put("log", identity.toString());
  }

  /** Where the last change of the log's identity has cut it, if that was a chosen point. */
  Optional<Long> cutPosition() {
    return Optional.ofNullable(meta.get("cut")).filter(text -> !text.isEmpty()).map(Long::valueOf);
  }

  void cutPosition(Optional<Long> position) {
    meta.put("cut", position.map(String::valueOf).orElse(""));
  }

  /** The last assigned sequence number, or 0. */
  long lastNumber() {
    return Long.parseLong(required("last"));
  }

  void lastNumber(long number) {
    meta.put("last", Long.toString(number));
  }

  /** The highest sequence number that may have been sent; the last assigned one if unrecorded. */
  long sentNumber() {
    return Long.parseLong(meta.getOrDefault("sent", required("last")));
  }

  void sentNumber(long number) {
    meta.put("sent", Long.toString(number));
  }

  private String required(String name) {
    String value = meta.get(name);
    if (value == null) {
      throw new LocalBufferException(file + " is damaged: it has no '" + name + "'", null);
    }
    return value;
  }

  // --- the queue ---

  /** Queues an event, or a void if {@code json} is empty. */
  void enqueue(long number, String json) {
    queue.put(number, json);
  }

  Optional<String> queued(long number) {
    return Optional.ofNullable(queue.get(number));
  }

  Cursor<Long, String> queuedFrom(long number) {
    return queue.cursor(number);
  }

  long queueSize() {
    return queue.sizeAsLong();
  }

  void dequeue(long number) {
    queue.remove(number);
    seen.remove(number);
    problems.remove(number);
  }

  void clearQueue() {
    queue.clear();
    seen.clear();
    problems.clear();
  }

  void seen(long number, long position) {
    seen.put(number, position);
  }

  boolean seen(long number) {
    return seen.containsKey(number);
  }

  /** The position at or before which a queued event has committed; 0 if it was not pulled. */
  long seenAt(long number) {
    return seen.getOrDefault(number, 0L);
  }

  /** By position, the queued events that were pulled: the last number that was seen at each. */
  Map<Long, Long> seenNumbers() {
    Map<Long, Long> numbers = new HashMap<>();
    seen.forEach((number, position) -> numbers.put(position, number));
    return numbers;
  }

  void problem(long number, LocalProblem problem) {
    problems.put(number, problem.code() + "\n" + problem.detail());
  }

  void clearProblem(long number) {
    problems.remove(number);
  }

  void clearProblems() {
    problems.clear();
  }

  /** The reasons for permanent rejections, by sequence number. */
  Map<Long, LocalProblem> problems() {
    Map<Long, LocalProblem> all = new TreeMap<>();
    problems.forEach((number, text) -> {
      String[] parts = text.split("\n", 2);
      all.put(number, new LocalProblem(parts[0], parts[1]));
    });
    return all;
  }

  // --- schema violations ---

  /**
   * A rejected event that blocks nothing.
   *
   * @param superseded a later event has its source and key
   * @param sentAs how it had committed, if a restore has removed it
   */
  record Invalid(RejectedEvent rejected, boolean superseded, Optional<SentAs> sentAs) {}

  record SentAs(String bufferId, long number) {}

  /** Stores an invalid event outside the queue. */
  void putInvalid(Invalid one) {
    RejectedEvent event = one.rejected();
    LocalProblem problem = event.problem();
    invalid.put(
        event.clientSequence(),
        Json.object(out -> {
          out.writeStringProperty("event", EventJson.writeExactly(event.event()));
          out.writeStringProperty("code", problem.code());
          out.writeStringProperty("detail", problem.detail());
          out.writeStringProperty("pointer", problem.pointer().orElse(""));
          out.writeStringProperty("rule", problem.rule().orElse(""));
          if (one.sentAs().isPresent()) {
            out.writeStringProperty("buffer", one.sentAs().get().bufferId());
            out.writeNumberProperty("number", one.sentAs().get().number());
          }
          if (one.superseded()) {
            out.writeBooleanProperty("superseded", true);
          }
        }));
  }

  void supersedeInvalid(long number) {
    String json = invalid.get(number);
    if (json != null) {
      Invalid one = readInvalid(number, json);
      putInvalid(new Invalid(one.rejected(), true, one.sentAs()));
    }
  }

  /** Returns whether an event was removed. */
  boolean removeInvalid(long number) {
    return invalid.remove(number) != null;
  }

  int invalidCount() {
    return invalid.size();
  }

  /** Returns the invalid events in sequence order. */
  List<Invalid> invalid() {
    return invalid.entrySet().stream()
        .map(entry -> readInvalid(entry.getKey(), entry.getValue()))
        .toList();
  }

  private Invalid readInvalid(long number, String json) {
    try {
      ResponseParser.Fields fields = ResponseParser.fields(json);
      Optional<String> rule = Optional.of(fields.text("rule")).filter(text -> !text.isEmpty());
      RejectedEvent rejected =
          new RejectedEvent(
              number,
              EventJson.read(fields.text("event")),
              new LocalProblem(
                  fields.text("code"),
                  fields.text("detail"),
                  rule.isPresent() ? Optional.of(fields.text("pointer")) : Optional.empty(),
                  rule));
      return new Invalid(
          rejected,
          fields.byName().containsKey("superseded"),
          fields.byName().containsKey("buffer")
              ? Optional.of(new SentAs(fields.text("buffer"), fields.number("number")))
              : Optional.empty());
    } catch (GatewayException e) {
      throw new LocalBufferException(file + " is damaged at the rejected event " + number, e);
    }
  }

  // --- committed but not yet pulled ---

  /** A local event that has committed. */
  record Committed(String bufferId, long number, String json) {}

  void committed(long position, Committed event) {
    committed.put(position, event.bufferId() + "\n" + event.number() + "\n" + event.json());
  }

  void clearCommitted(long position) {
    committed.remove(position);
  }

  /** Returns the committed events by position. */
  Map<Long, Committed> committed() {
    Map<Long, Committed> all = new LinkedHashMap<>();
    committed.forEach((position, text) -> {
      String[] parts = text.split("\n", 3);
      all.put(position, new Committed(parts[0], Long.parseLong(parts[1]), parts[2]));
    });
    return all;
  }

  // --- sources ---

  /** A stored source's local number, {@link Fold#kind} and pulled position. */
  record Kept(int number, String kind, long position) {}

  Optional<Kept> source(String name) {
    return Optional.ofNullable(sources.get(name)).map(BufferStore::kept);
  }

  void source(String name, Kept kept) {
    sources.put(name, kept.number() + " " + kept.kind() + " " + kept.position());
  }

  Map<String, Kept> sources() {
    Map<String, Kept> all = new HashMap<>();
    sources.forEach((name, text) -> all.put(name, kept(text)));
    return all;
  }

  private static Kept kept(String text) {
    String[] parts = text.split(" ", 3);
    return new Kept(Integer.parseInt(parts[0]), parts[1], Long.parseLong(parts[2]));
  }

  void state(int source, String key, String json) {
    states.put(prefix(source) + key, json);
  }

  Optional<String> state(int source, String key) {
    return Optional.ofNullable(states.get(prefix(source) + key));
  }

  void clearState(int source, String key) {
    states.remove(prefix(source) + key);
  }

  /** Visits a source's stored events in key order. */
  void states(int source, BiConsumer<String, String> each) {
    String prefix = prefix(source);
    Cursor<String, String> all = states.cursor(prefix);
    while (all.hasNext() && all.next().startsWith(prefix)) {
      each.accept(all.getKey().substring(prefix.length()), all.getValue());
    }
  }

  void clearStates(int source) {
    String prefix = prefix(source);
    String key = states.ceilingKey(prefix);
    while (key != null && key.startsWith(prefix)) {
      states.remove(key);
      key = states.higherKey(key);
    }
  }

  private static String prefix(int source) {
    return String.format(Locale.ROOT, "%08x:", source);
  }

  // --- grants ---

  Optional<String> grants() {
    return Optional.ofNullable(grants.get("response"));
  }

  void grants(String json) {
    grants.put("response", json);
  }

  // --- intents ---

  Map<Long, String> intents() {
    return new TreeMap<>(intents);
  }

  void intent(long number, String json) {
    intents.put(number, json);
  }

  void clearIntent(long number) {
    intents.remove(number);
  }
}
