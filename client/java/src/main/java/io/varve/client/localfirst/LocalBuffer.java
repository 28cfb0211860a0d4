package io.varve.client.localfirst;

import io.varve.client.ClientClosedException;
import io.varve.client.NewEvent;
import io.varve.client.RetryPolicy;
import io.varve.client.internal.json.EventJson;
import io.varve.client.internal.json.Json;
import io.varve.files.PrivateFiles;
import io.varve.sources.LogNames;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyPair;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A durable buffer that lets a device or service write while no gateway is reachable. Each event
 * gets a sequence number and is on disk before {@code append} returns. Events are pushed in that
 * order, and the log deduplicates retries by sequence number. Open sources are pulled into the same
 * file, so their state is available right after a restart, even offline.
 *
 * <p>Thread-safe; use one buffer per process. A file can be open in only one buffer on a machine.
 * Three background threads write the file, push and pull.
 *
 * <p>The client is identified by a P-256 key pair, generated on first start and stored next to the
 * file with owner-only permissions. The client id is the key's RFC 7638 thumbprint. Do not copy the
 * key or the file: a second process would reuse sequence numbers for different events. The log
 * detects this, and the buffer then switches to a new id ({@link BufferMove}).
 */
public final class LocalBuffer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LocalBuffer.class);

  /** All sources share one stream, and this is a gateway's limit per stream. */
  private static final int MAX_SOURCES = 64;

  /** Above a log's default event limit, below a gateway's body limit (6 MiB). */
  private static final int MAX_EVENT_BYTES = 5 << 20;

  private final DeviceKey key;
  private final BufferState ledger;
  private final StoreThread storeThread;
  private final Gateways gateways;
  private final SyncLoop push;
  private final SyncLoop pull;
  private final PullRound pulling;
  private final ListenerThread listenerThread;
  private final BufferStatus status;
  private final Listeners<BufferMove> moveListeners;
  private final Listeners<List<LocalIntent>> intentListeners;
  private final Listeners<LocalGrants> grantsListeners;
  private final Map<String, CompletableFuture<LocalIntent>> verdictWaiters =
      new ConcurrentHashMap<>();
  private final Map<String, LocalSource<?>> sources = new ConcurrentHashMap<>();
  private final List<CompletableFuture<Void>> commitWaiters = new CopyOnWriteArrayList<>();
  private final AtomicBoolean closed = new AtomicBoolean();

  private LocalBuffer(Builder builder) {
    Path directory = Objects.requireNonNull(builder.directory);
    try {
      PrivateFiles.createDirectory(directory);
    } catch (IOException e) {
      throw new LocalBufferException("cannot create the directory " + directory + ": " + e, e);
    }
    this.key =
        builder
            .keyPair
            .map(DeviceKey::of)
            .orElseGet(
                () -> ClientKeyFile.loadOrMake(directory.resolve(builder.fileName() + ".key")));
    BufferStore store =
        BufferStore.open(directory.resolve(builder.fileName() + ".mv.db"), key.clientId());
    this.ledger = BufferState.open(store, key.clientId(), builder.maxPending);
    String threads = "varve-local-" + builder.fileName();
    ThreadFactory daemons =
        work -> {
          Thread thread = new Thread(work, threads);
          thread.setDaemon(true);
          return thread;
        };
    this.listenerThread = new ListenerThread(builder.executor, daemons);
    this.moveListeners = new Listeners<>(listenerThread);
    this.intentListeners = new Listeners<>(listenerThread);
    this.grantsListeners = new Listeners<>(listenerThread);
    this.status = new BufferStatus(BufferSnapshot.of(ledger), new Listeners<>(listenerThread));
    this.storeThread =
        new StoreThread(threads + "-store", store, this::afterCommit, this::storeFailed);
    this.gateways =
        new Gateways(builder.gateways, builder.log, key, builder.requestTimeout, daemons);
    SyncContext sync = new SyncContext(gateways, storeThread, ledger, key.clientId(), this::moved);
    PushRound pushing = new PushRound(sync, status.push(), builder.requestTimeout);
    this.pulling =
        new PullRound(sync, status.pull(), builder.silence, builder.expiryInterval, builder.retry);
    this.push =
        new SyncLoop(threads + "-push", status.push(), pushing, builder.retry, status::isOffline);
    this.pull =
        new SyncLoop(threads + "-pull", status.pull(), pulling, builder.retry, status::isOffline);
    storeThread.start();
    push.start();
    pull.start();
  }

  /** Returns a new builder. */
  public static Builder builder() {
    return new Builder();
  }

  /** Returns the client id: the 43-character RFC 7638 thumbprint of the public key. */
  public String clientId() {
    return key.clientId();
  }

  /** Returns the current buffer id, which scopes the sequence numbers; see {@link BufferMove}. */
  public String bufferId() {
    return status.facts().bufferId();
  }

  /** Returns the log's identity; empty until a gateway has reported it. */
  public Optional<UUID> logIdentity() {
    return status.facts().logIdentity();
  }

  // --- sources ---

  /**
   * Opens a source whose state is the newest event of each key, sorted by key. The highest position
   * wins, and local events override it until they are pulled back from the log. A tombstone removes
   * its key, and events without a key are ignored. Only the newest event per key is stored.
   *
   * <p>The stored state is available immediately and is then updated in the background.
   *
   * @param name the event source
   * @throws IllegalStateException if the source is already open, or 64 sources are open
   */
  public LocalSource<Map<String, LocalEvent>> source(String name) {
    return open(name, new LatestFold());
  }

  /**
   * Opens a source with a custom reducer. All of the source's events are stored, and reduced again
   * each time it is opened.
   *
   * @param <S> the state type; instances must not be mutated
   * @param name the event source
   * @param initial the state before the first event
   * @param reduce computes the next state from a state and an event. Must be pure and must not
   *     append: it is called again for pending local events whenever the pulled state changes, on
   *     any thread
   * @throws IllegalStateException if the source is already open, or 64 sources are open
   */
  public <S> LocalSource<S> source(String name, S initial, BiFunction<S, LocalEvent, S> reduce) {
    return open(name, new ReduceFold<>(initial, reduce));
  }

  private <S> LocalSource<S> open(String name, Fold<S> fold) {
    if (name.isEmpty()) {
      throw new IllegalArgumentException("name: must not be empty");
    }
    LocalSource<S> source =
        storeThread.call(
            false,
            () -> {
              if (ledger.sources().isOpen(name) || ledger.sources().all().size() >= MAX_SOURCES) {
                throw new StoreThread.RefusedException(
                    new IllegalStateException(
                        ledger.sources().isOpen(name)
                            ? "name: '" + name + "' is open already"
                            : "at most " + MAX_SOURCES + " sources can be open at a time"));
              }
              LocalSourceState<S> state =
                  new LocalSourceState<>(name, ledger.sources().number(name, fold.kind()), fold);
              ledger.sources().open(state);
              LocalSource<S> opened = new LocalSource<>(this, state, listenerThread);
              sources.put(name, opened);
              return opened;
            });
    pulling.admit(name);
    pull.interrupt();
    return source;
  }

  void close(LocalSource<?> source) {
    try {
      storeThread.call(
          false,
          () -> {
            ledger.sources().close(source.sourceState());
            return sources.remove(source.name(), source);
          });
      pull.interrupt();
    } catch (ClientClosedException e) {
      // Closed with the buffer.
    }
    source.closed(new ClientClosedException("the source was closed"));
  }

  // --- appending ---

  /**
   * Like {@link LocalSource#append}, for any source, open or not. Requires no read permission.
   *
   * @return the event's sequence number in the buffer, starting at 1
   */
  public long append(NewEvent event) {
    return storeThread.await(appendAsync(event));
  }

  /** Like {@link #append}, without waiting: the future completes when the event is on disk. */
  public CompletableFuture<Long> appendAsync(NewEvent event) {
    String json = checked(event);
    return storeThread.submit(true, () -> ledger.outbox().append(event, json));
  }

  /** Serializes an event, rejecting one that no log would accept. */
  private static String checked(NewEvent event) {
    if (event.source().isEmpty() || event.type().isEmpty()) {
      throw new IllegalArgumentException(
          (event.source().isEmpty() ? "event.source" : "event.type") + ": must not be empty");
    }
    String json = EventJson.writeExactly(event);
    int bytes = json.getBytes(StandardCharsets.UTF_8).length;
    if (bytes > MAX_EVENT_BYTES) {
      throw new IllegalArgumentException(
          "event: has " + bytes + " bytes as JSON; the limit is " + MAX_EVENT_BYTES);
    }
    return json;
  }

  /** Returns the permanently rejected events in sequence order. */
  public List<RejectedEvent> rejected() {
    return storeThread.call(false, () -> ledger.outbox().rejected());
  }

  /**
   * Discards a rejected event, which removes it from the local state and unblocks later events. Its
   * sequence number is pushed as a void (a number without an event). Durable on return.
   *
   * @param clientSequence the event's sequence number
   * @throws IllegalArgumentException if no rejected event has that number
   */
  public void discard(long clientSequence) {
    storeThread.call(
        true,
        () -> {
          ledger.outbox().discard(clientSequence);
          return true;
        });
    status.push().signal().raise();
  }

  /**
   * Resends rejected events and retries sources that could not be read, for example after a
   * permission was granted or a limit raised. Also ends any current backoff. An event that violated
   * its schema is discarded instead if a later event of this buffer, committed or queued, has the
   * same source and non-empty key.
   */
  public void retry() {
    storeThread.call(
        true,
        () -> {
          ledger.outbox().retryRejected();
          return true;
        });
    pulling.admitAll();
    push.interrupt();
    pull.interrupt();
  }

  /**
   * Returns a future that completes once all events, including those appended after this call, have
   * committed or been discarded. It fails with {@link ClientClosedException} if the buffer is
   * closed first.
   */
  public CompletableFuture<Void> landed() {
    CompletableFuture<Void> landed = new CompletableFuture<>();
    commitWaiters.add(landed);
    // Trigger the check, queued behind earlier appends.
    var _ =
        storeThread
            .submit(false, () -> true)
            .exceptionally(error -> {
              landed.completeExceptionally(error);
              return false;
            });
    return landed;
  }

  // --- intents ---

  /**
   * Records an intent: a request that a service accepts or refuses once it reaches the log. Durable
   * on return; works offline.
   *
   * @param optimistic the event whose type, data and metadata are sent to the service. Until the
   *     verdict, it appears in its source, under its key, as a pending event with the intent's id
   * @throws IllegalArgumentException if the metadata is not a JSON object, or as for {@link
   *     #append}
   * @throws IllegalStateException if 64 sources are open, leaving no slot for the verdict source
   */
  public LocalIntent intend(NewEvent optimistic) {
    return intend(IntentTracker.draft(optimistic, ""), optimistic);
  }

  /** Like {@link #intend(NewEvent)}, but refused unless {@code buildsOn} is accepted. */
  public LocalIntent intend(NewEvent optimistic, LocalIntent buildsOn) {
    return intend(IntentTracker.draft(optimistic, buildsOn.id()), optimistic);
  }

  private LocalIntent intend(StoredIntent intent, NewEvent optimistic) {
    var _ = checked(optimistic);
    OpenSources open = ledger.sources();
    NewEvent event = open.intents().event(intent);
    LocalIntent snapshot = intent.snapshot();
    boolean first =
        storeThread.call(
            true,
            () -> {
              boolean opens = !open.isOpen(open.intents().verdictSource());
              if (opens && open.all().size() >= MAX_SOURCES) {
                throw new StoreThread.RefusedException(
                    new IllegalStateException(
                        "at most " + MAX_SOURCES + " sources can be open, and verdicts need one"));
              }
              ledger.outbox().append(event);
              open.openVerdicts();
              open.together(() -> open.intents().add(intent));
              return opens;
            });
    if (first) {
      pull.interrupt();
    }
    return snapshot;
  }

  /** Returns all pending intents and the newest 1,000 decided ones, oldest first. */
  public List<LocalIntent> intents() {
    return storeThread.call(false, () -> ledger.sources().intents().all());
  }

  /**
   * Returns a future that completes when the intent is no longer pending. It completes on the
   * buffer's store thread, so dependent stages must not block. It fails with {@link
   * IllegalArgumentException} if the id is unknown, and with {@link ClientClosedException} if the
   * buffer is closed first.
   */
  public CompletableFuture<LocalIntent> verdict(String id) {
    CompletableFuture<LocalIntent> fresh = new CompletableFuture<>();
    return storeThread
        .submit(false, () -> Optional.ofNullable(verdictWaiters.putIfAbsent(id, fresh)))
        .thenCompose(earlier -> earlier.orElse(fresh).copy());
  }

  /** Calls a listener with all intents after one has changed, on the buffer's listener executor. */
  public Registration onIntents(Consumer<? super List<LocalIntent>> listener) {
    return intentListeners.add(listener);
  }

  private void notifyIntentListeners() {
    IntentTracker intents = ledger.sources().intents();
    if (intents.takeChanged()) {
      intentListeners.publish(intents.all());
    }
    verdictWaiters
        .entrySet()
        .removeIf(waiter -> {
          Optional<StoredIntent> intent = intents.find(waiter.getKey());
          return intent.isEmpty()
              ? waiter
                  .getValue()
                  .completeExceptionally(
                      new IllegalArgumentException(
                          "id: this buffer has no intent " + waiter.getKey()))
              : !intent.get().isPending() && waiter.getValue().complete(intent.get().snapshot());
        });
    if (intents.question().isPresent()) {
      status.push().signal().raise();
    }
  }

  // --- grants ---

  /**
   * Returns the client's grants and shares as a gateway last reported them, also offline and after
   * a restart. Never blocks or throws. While online, they are updated within seconds of a change;
   * from the first call on, the buffer keeps a stream open for this even if no source is open. A
   * failed update is retried, and does not affect the {@link #status}.
   *
   * @return empty until a gateway has answered
   */
  public Optional<LocalGrants> grants() {
    pulling.watchGrants();
    return ledger.grants().get();
  }

  /**
   * Calls a listener with the newest grants and shares when they are first fetched and after they
   * change, on the buffer's listener executor. Changes may be coalesced. For those already known,
   * call {@link #grants} after registering. Keeps a stream open, as that method does.
   */
  public Registration onGrants(Consumer<? super LocalGrants> listener) {
    Registration registration = grantsListeners.add(listener);
    pulling.watchGrants();
    return registration;
  }

  // --- status ---

  /** Returns the current synchronization status. */
  public LocalStatus status() {
    return status.now();
  }

  /**
   * Calls a listener with the newest status after it has changed, one call at a time, on the
   * buffer's listener executor.
   */
  public Registration onStatus(Consumer<? super LocalStatus> listener) {
    return status.listeners().add(listener);
  }

  /** Calls a listener, on the listener executor, when the buffer switches to a new buffer id. */
  public Registration onMove(Consumer<? super BufferMove> listener) {
    return moveListeners.add(listener);
  }

  /** Sets whether to behave as if no gateway were reachable; for tests and demos. */
  public void simulateOffline(boolean offline) {
    status.offline(offline);
    push.interrupt();
    pull.interrupt();
    status.mayHaveChanged();
  }

  /**
   * Stops pushing and pulling, finishes appends in progress and closes the file. Events that have
   * not committed are pushed when the buffer is next opened. Idempotent.
   */
  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    push.close();
    pull.close();
    push.join();
    pull.join();
    storeThread.close();
    listenerThread.close();
    gateways.close();
    ClientClosedException reason = new ClientClosedException("the buffer was closed");
    sources.values().forEach(source -> source.closed(reason));
    commitWaiters.forEach(waiter -> waiter.completeExceptionally(reason));
    verdictWaiters.values().forEach(waiter -> waiter.completeExceptionally(reason));
  }

  // --- internals ---

  /** On the store thread. */
  private void afterCommit() {
    BufferSnapshot before = status.facts();
    BufferSnapshot now = BufferSnapshot.of(ledger);
    status.facts(now);
    if (now.pending() > before.pending() || !now.bufferId().equals(before.bufferId())) {
      status.push().signal().raise();
    }
    if (now.pending() == 0) {
      commitWaiters.removeIf(waiter -> waiter.complete(null) || waiter.isDone());
    }
    for (LocalSource<?> source : sources.values()) {
      if (source.sourceState().takeChanged()) {
        source.changed();
      }
    }
    notifyIntentListeners();
    if (ledger.grants().takeChanged()) {
      grantsListeners.changed(() -> ledger.grants().get().orElseThrow());
    }
    status.mayHaveChanged();
  }

  private void storeFailed(LocalBufferException failure) {
    LOG.error("the buffer's file failed: nothing can be appended", failure);
    status.fileFailed(new LocalProblem("STORE", String.valueOf(failure.getMessage())));
  }

  private void moved(BufferMove move) {
    LOG.warn("{}: {} events moved to a new buffer id: {}", move.reason(), move.moved(), move);
    moveListeners.publish(move);
  }

  Optional<LocalProblem> refusal(String source) {
    return pulling.refusal(source);
  }

  /** Builds a {@link LocalBuffer}. Not thread-safe. */
  public static final class Builder {
    private final List<URI> gateways = new ArrayList<>();
    private @Nullable Path directory;
    private String name = "default";
    private String log = "";
    private Optional<KeyPair> keyPair = Optional.empty();
    private Optional<Executor> executor = Optional.empty();
    private Duration requestTimeout = Duration.ofSeconds(30);
    private Duration silence = Duration.ofSeconds(45);
    private Duration expiryInterval = ExpiryChecks.INTERVAL;
    private RetryPolicy retry =
        new RetryPolicy(Duration.ofMillis(250), Duration.ofSeconds(30), 2.0, Integer.MAX_VALUE);
    private long maxPending = 100_000;

    private Builder() {}

    /**
     * Adds gateway addresses, such as {@code https://gateway.example:8443}. The buffer fails over
     * between them in order.
     *
     * @throws IllegalArgumentException if an address is not an {@code http} or {@code https} URI,
     *     or has a query or fragment
     */
    public Builder gateway(URI... addresses) {
      for (URI address : addresses) {
        String scheme = String.valueOf(address.getScheme()).toLowerCase(Locale.ROOT);
        if (!(scheme.equals("http") || scheme.equals("https"))
            || address.getHost() == null
            || address.getQuery() != null
            || address.getFragment() != null) {
          throw new IllegalArgumentException(
              "gateway: must be http:// or https://, a host and an optional port: " + address);
        }
        gateways.add(address);
      }
      return this;
    }

    /** Sets the directory for the buffer and key files, on a local disk. Created if missing. */
    public Builder directory(Path directory) {
      this.directory = Objects.requireNonNull(directory, "directory");
      return this;
    }

    /**
     * Sets the buffer's name within the directory; default {@code default}. The files are {@code
     * NAME.mv.db} and {@code NAME.key}.
     *
     * @param name any non-empty text, such as a user id. It is used as is if it has 1 to 64
     *     letters, digits, {@code .}, {@code _} or {@code -} and starts with a letter or digit;
     *     otherwise the file name is {@code _} followed by its SHA-256
     */
    public Builder name(String name) {
      if (name.isEmpty() || Json.halfSurrogate(name, 0) >= 0) {
        throw new IllegalArgumentException("name: must be non-empty, valid Unicode");
      }
      this.name =
          name.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,63}")
              ? name
              : "_" + HexFormat.of().formatHex(DeviceKey.sha256(name));
      return this;
    }

    /**
     * Selects a log other than the gateways' default. Each log has its own files, named after the
     * buffer plus a hash of the log name.
     *
     * @throws IllegalArgumentException unless the name is 1 to 128 characters of {@code
     *     A-Za-z0-9._-}
     */
    public Builder log(String log) {
      if (!LogNames.isName(log)) {
        throw new IllegalArgumentException("log: must be " + LogNames.RULE);
      }
      this.log = log;
      return this;
    }

    /** Hashes the log name, because some file systems are case-insensitive. */
    private String fileName() {
      return log.isEmpty()
          ? name
          : name + "~" + HexFormat.of().formatHex(DeviceKey.sha256(log), 0, 16);
    }

    /** Sets the client's P-256 key pair. Default: one is generated and stored in the directory. */
    public Builder keyPair(KeyPair keyPair) {
      this.keyPair = Optional.of(keyPair);
      return this;
    }

    /**
     * Sets the executor that calls listeners. Calls are ordered and non-overlapping only if it runs
     * tasks sequentially. Default: a dedicated thread.
     */
    public Builder executor(Executor executor) {
      this.executor = Optional.of(executor);
      return this;
    }

    /** Sets the connect and response timeout; positive, default 30 s. */
    public Builder requestTimeout(Duration requestTimeout) {
      this.requestTimeout = positive(requestTimeout, "requestTimeout");
      return this;
    }

    /**
     * Sets the idle timeout of the event stream; positive, default 45 s. Gateways send a heartbeat
     * every 15 s.
     */
    public Builder streamTimeout(Duration streamTimeout) {
      this.silence = positive(streamTimeout, "streamTimeout");
      return this;
    }

    /** Shortens the time between expiry checks, for tests. */
    Builder expiryInterval(Duration interval) {
      this.expiryInterval = interval;
      return this;
    }

    /**
     * Sets the retry backoff. Default: 250 ms doubling to 30 s, with full jitter. A delay requested
     * by a gateway is always honoured. {@code maxAttempts} is ignored: a buffer retries forever.
     */
    public Builder retry(RetryPolicy retry) {
      this.retry = Objects.requireNonNull(retry, "retry");
      return this;
    }

    /** Limits the number of events waiting to commit; 1 to 10,000,000, default 100,000. */
    public Builder maxPending(int maxPending) {
      if (maxPending < 1 || maxPending > 10_000_000) {
        throw new IllegalArgumentException("maxPending: 1 to 10,000,000: " + maxPending);
      }
      this.maxPending = maxPending;
      return this;
    }

    /**
     * Opens the buffer without waiting for a gateway.
     *
     * @throws IllegalStateException if no gateway or no directory is set
     * @throws LocalBufferException if the file is already open in any process, belongs to another
     *     key, or is unusable
     */
    public LocalBuffer open() {
      if (gateways.isEmpty()) {
        throw new IllegalStateException("gateway: at least one is required");
      }
      if (directory == null) {
        throw new IllegalStateException("directory: is required");
      }
      return new LocalBuffer(this);
    }

    private static Duration positive(Duration duration, String name) {
      if (duration.isZero() || duration.isNegative()) {
        throw new IllegalArgumentException(name + ": must be positive: " + duration);
      }
      return duration;
    }
  }
}
