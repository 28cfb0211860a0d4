package io.varve.client.localfirst;

import io.varve.client.ClientClosedException;
import io.varve.client.NewEvent;
import io.varve.client.RetryPolicy;
import io.varve.client.json.EventJson;
import io.varve.client.json.Json;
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
 * A buffer for a device or a service that must be able to write while no gateway can be reached.
 * Appended events are numbered and on disk before {@code append} returns; one loop pushes them in
 * that order, and however often a push is repeated the log takes each number once. Sources that are
 * opened are pulled and kept in the same file, so that after a restart everything is there at once,
 * offline too.
 *
 * <p>One buffer serves a process; a file can be open once only, on this machine. It is thread-safe.
 * Three threads of its own do the work: one writes the file, one pushes, one pulls.
 *
 * <p>The client is known by a P-256 key pair, made at the first start and kept next to the file,
 * for the owner's eyes only; its client id is that key's RFC 7638 thumbprint. Copy neither: a
 * second process with the same key and file would use the same numbers for other events. The log
 * notices that, and the buffer goes on under a new id ({@link BufferMove}).
 */
public final class LocalBuffer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LocalBuffer.class);

  /** One stream follows them all, and a gateway takes no more on one. */
  private static final int MAX_SOURCES = 64;

  /** More than any log takes by default, less than a gateway's limit for a body (6 MiB). */
  private static final int MAX_EVENT_BYTES = 5 << 20;

  private final ClientKey key;
  private final Ledger ledger;
  private final StoreThread storeThread;
  private final Gateways gateways;
  private final SyncLoop push;
  private final SyncLoop pull;
  private final Pulling pulling;
  private final ListenerThread listenerThread;
  private final BufferStatus status;
  private final Listeners<BufferMove> moveListeners;
  private final Listeners<List<LocalIntent>> intentListeners;
  private final Map<String, CompletableFuture<LocalIntent>> verdictWaiters =
      new ConcurrentHashMap<>();
  private final Map<String, LocalSource<?>> sources = new ConcurrentHashMap<>();
  private final List<CompletableFuture<Void>> landedWaiters = new CopyOnWriteArrayList<>();
  private final AtomicBoolean closed = new AtomicBoolean();

  private LocalBuffer(Builder builder) {
    Path directory = Objects.requireNonNull(builder.directory);
    try {
      OwnerOnlyFiles.makeDirectory(directory);
    } catch (IOException e) {
      throw new LocalBufferException("cannot make the directory " + directory + ": " + e, e);
    }
    this.key =
        builder
            .keyPair
            .map(ClientKey::of)
            .orElseGet(
                () -> ClientKeyFile.loadOrMake(directory.resolve(builder.fileName() + ".key")));
    BufferStore store =
        BufferStore.open(directory.resolve(builder.fileName() + ".mv.db"), key.clientId());
    this.ledger = Ledger.open(store, key.clientId(), builder.maxPending);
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
    this.status = new BufferStatus(BufferFacts.of(ledger), new Listeners<>(listenerThread));
    this.storeThread =
        new StoreThread(threads + "-store", store, this::afterCommit, this::storeFailed);
    this.gateways =
        new Gateways(builder.gateways, builder.log, key, builder.requestTimeout, daemons);
    Sync sync = new Sync(gateways, storeThread, ledger, key.clientId(), this::moved);
    Pushing pushing = new Pushing(sync, status.push(), builder.requestTimeout);
    this.pulling = new Pulling(sync, status.pull(), builder.silence, builder.expiryInterval);
    this.push =
        new SyncLoop(threads + "-push", status.push(), pushing, builder.retry, status::isOffline);
    this.pull =
        new SyncLoop(threads + "-pull", status.pull(), pulling, builder.retry, status::isOffline);
    storeThread.start();
    push.start();
    pull.start();
  }

  /** Starts to make a buffer. */
  public static Builder builder() {
    return new Builder();
  }

  /** Who this client is: the RFC 7638 thumbprint of its public key, 43 characters. */
  public String clientId() {
    return key.clientId();
  }

  /** Under which id the buffer's events are numbered now; see {@link BufferMove}. */
  public String bufferId() {
    return status.facts().bufferId();
  }

  /** The identity of the log; empty until a gateway has told it for the first time. */
  public Optional<UUID> logIdentity() {
    return status.facts().logIdentity();
  }

  // --- sources ---

  /**
   * Opens a source with the default fold: the newest event of each key, sorted by key. The newest
   * position wins, this buffer's own events that have not come back lie on top, a tombstone removes
   * its key, and events without a key do not show. Only that is kept in the file.
   *
   * <p>What is kept of it shows at once; then it is followed.
   *
   * @param name the event source
   * @throws IllegalStateException if it is open already, or 64 are
   */
  public LocalSource<Map<String, LocalEvent>> source(String name) {
    return open(name, new LatestFold());
  }

  /**
   * Opens a source with a fold of the application's own. All of its events are kept in the file and
   * folded again when it is opened.
   *
   * @param <S> the state's type; must not be changed in place
   * @param name the event source
   * @param initial the state before the first event
   * @param reduce makes the next state of one and an event. Must be pure: it is called again for
   *     this buffer's own events, on top of the merged state, whenever that has changed, on any
   *     thread. Must not append
   * @throws IllegalStateException if it is open already, or 64 are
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
              SourceState<S> state =
                  new SourceState<>(name, ledger.sources().number(name, fold.kind()), fold);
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
   * Appends an event to any source, open or not; otherwise as {@link LocalSource#append}. Needs no
   * right to read.
   *
   * @return its number in the buffer, from 1
   */
  public long append(NewEvent event) {
    return storeThread.await(appendAsync(event));
  }

  /** Like {@link #append}, without waiting: the future completes when the event is on disk. */
  public CompletableFuture<Long> appendAsync(NewEvent event) {
    String json = checked(event);
    return storeThread.submit(true, () -> ledger.outbox().append(event, json));
  }

  /** An event as JSON, unless no log would take it. */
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

  /** The events that the log refuses for good, by number. */
  public List<RejectedEvent> rejected() {
    return storeThread.call(false, () -> ledger.outbox().rejected());
  }

  /**
   * Gives up a rejected event: it no longer shows, its number goes out as a void, and what was
   * appended after it follows. On disk when this returns.
   *
   * @param clientSequence its number
   * @throws IllegalArgumentException if that is not the number of a rejected event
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
   * Sends rejected events again, and asks again for sources that could not be read: because a right
   * was granted or a limit was raised, say. Waits no longer for a gateway's next try either.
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
   * Completes when everything that was appended by then, and since, has landed or was discarded;
   * fails with {@link ClientClosedException} if the buffer is closed before.
   */
  public CompletableFuture<Void> landed() {
    CompletableFuture<Void> landed = new CompletableFuture<>();
    landedWaiters.add(landed);
    // Behind what was appended before.
    var unused =
        storeThread
            .submit(false, () -> true)
            .exceptionally(
                error -> {
                  landed.completeExceptionally(error);
                  return false;
                });
    return landed;
  }

  // --- intents ---

  /**
   * Writes what this device wants; a service decides it when it arrives. It is on disk when this
   * returns, offline too.
   *
   * @param wish its type, data and metadata go to the service. Until the verdict it shows in the
   *     source that it names, under its key, as a pending event whose id is the intent's
   * @throws IllegalArgumentException if its metadata is no JSON object; else as {@link #append}
   * @throws IllegalStateException if 64 sources are open: verdicts need one
   */
  public LocalIntent intend(NewEvent wish) {
    return intend(IntentBook.draft(wish, ""), wish);
  }

  /** The same for a wish that is refused unless an earlier one is accepted. */
  public LocalIntent intend(NewEvent wish, LocalIntent buildsOn) {
    return intend(IntentBook.draft(wish, buildsOn.id()), wish);
  }

  private LocalIntent intend(KeptIntent intent, NewEvent wish) {
    String unused = checked(wish);
    OpenSources open = ledger.sources();
    NewEvent event = open.intents().event(intent);
    LocalIntent told = intent.told();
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
    return told;
  }

  /** This buffer's intents, oldest first: all that are pending, and the newest 1,000 others. */
  public List<LocalIntent> intents() {
    return storeThread.call(false, () -> ledger.sources().intents().all());
  }

  /**
   * Completes with an intent once it is not pending, on the buffer's own thread: do not wait there.
   * Fails with {@link IllegalArgumentException} if there is none of that id, and with {@link
   * ClientClosedException} if the buffer is closed before.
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

  private void tellOfIntents() {
    IntentBook intents = ledger.sources().intents();
    if (intents.takeChanged()) {
      intentListeners.tell(intents.all());
    }
    verdictWaiters
        .entrySet()
        .removeIf(
            waiter -> {
              Optional<KeptIntent> intent = intents.find(waiter.getKey());
              return intent.isEmpty()
                  ? waiter
                      .getValue()
                      .completeExceptionally(
                          new IllegalArgumentException(
                              "id: this buffer has no intent " + waiter.getKey()))
                  : !intent.get().isPending() && waiter.getValue().complete(intent.get().told());
            });
    if (intents.question().isPresent()) {
      status.push().signal().raise();
    }
  }

  // --- status ---

  /** How the buffer is doing. */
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

  /** Calls a listener when the buffer goes on under a new buffer id. */
  public Registration onMove(Consumer<? super BufferMove> listener) {
    return moveListeners.add(listener);
  }

  /**
   * Behaves as if no gateway could be reached, until told otherwise; for tests and demonstrations.
   */
  public void simulateOffline(boolean offline) {
    status.offline(offline);
    push.interrupt();
    pull.interrupt();
    status.mayHaveChanged();
  }

  /**
   * Stops pushing and pulling, finishes what is being appended, and closes the file. What has not
   * landed is pushed after the next start. Idempotent.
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
    landedWaiters.forEach(waiter -> waiter.completeExceptionally(reason));
    verdictWaiters.values().forEach(waiter -> waiter.completeExceptionally(reason));
  }

  // --- within ---

  /** On the store thread. */
  private void afterCommit() {
    BufferFacts before = status.facts();
    BufferFacts now = BufferFacts.of(ledger);
    status.facts(now);
    if (now.pending() > before.pending() || !now.bufferId().equals(before.bufferId())) {
      status.push().signal().raise();
    }
    if (now.pending() == 0) {
      landedWaiters.removeIf(waiter -> waiter.complete(null) || waiter.isDone());
    }
    for (LocalSource<?> source : sources.values()) {
      if (source.sourceState().takeChanged()) {
        source.changed();
      }
    }
    tellOfIntents();
    status.mayHaveChanged();
  }

  private void storeFailed(LocalBufferException failure) {
    LOG.error("the buffer's file failed: nothing can be appended", failure);
    status.fileFailed(new LocalProblem("STORE", String.valueOf(failure.getMessage())));
  }

  private void moved(BufferMove move) {
    LOG.warn("{}: {} events go on under a new buffer id: {}", move.reason(), move.moved(), move);
    moveListeners.tell(move);
  }

  Optional<LocalProblem> refusal(String source) {
    return pulling.refusal(source);
  }

  /** Makes a {@link LocalBuffer}. Not thread-safe. */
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
     * A gateway's address, such as {@code https://gateway.example:8443}. Name several, and they are
     * tried in turn.
     *
     * @throws IllegalArgumentException if it is not an {@code http} or {@code https} URI, or has a
     *     query or a fragment
     */
    public Builder gateway(URI... addresses) {
      for (URI address : addresses) {
        String scheme = String.valueOf(address.getScheme()).toLowerCase(Locale.ROOT);
        if (!(scheme.equals("http") || scheme.equals("https"))
            || address.getHost() == null
            || address.getQuery() != null
            || address.getFragment() != null) {
          throw new IllegalArgumentException(
              "gateway: must be http:// or https://, a host and perhaps a port: " + address);
        }
        gateways.add(address);
      }
      return this;
    }

    /** Where the buffer's file and its key lie; made if it does not exist. On a local disk. */
    public Builder directory(Path directory) {
      this.directory = Objects.requireNonNull(directory, "directory");
      return this;
    }

    /**
     * The buffer's name within the directory, {@code default} unless set: the files are {@code
     * NAME.mv.db} and {@code NAME.key}.
     *
     * @param name any text that is not empty, such as a user's id. Unless it is 1 to 64 letters,
     *     digits, {@code .}, {@code _} or {@code -}, the first a letter or a digit, the files are
     *     named {@code _} and its SHA-256
     */
    public Builder name(String name) {
      if (name.isEmpty() || Json.halfSurrogate(name, 0) >= 0) {
        throw new IllegalArgumentException("name: it is empty, or not Unicode text");
      }
      this.name =
          name.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,63}")
              ? name
              : "_" + HexFormat.of().formatHex(ClientKey.sha256(name));
      return this;
    }

    /**
     * Which log, if not the gateways' own. Each log has files of its own: a hash of its name
     * follows the buffer's.
     *
     * @throws IllegalArgumentException unless it is 1 to 128 characters of {@code A-Za-z0-9._-}
     */
    public Builder log(String log) {
      if (!LogNames.isName(log)) {
        throw new IllegalArgumentException("log: must be " + LogNames.RULE);
      }
      this.log = log;
      return this;
    }

    /** Hashed, as some file systems take names that differ in case for one. */
    private String fileName() {
      return log.isEmpty()
          ? name
          : name + "~" + HexFormat.of().formatHex(ClientKey.sha256(log), 0, 16);
    }

    /** The client's key pair, on P-256, instead of one that is made and kept in the directory. */
    public Builder keyPair(KeyPair keyPair) {
      this.keyPair = Optional.of(keyPair);
      return this;
    }

    /**
     * Where listeners are called, instead of a thread of the buffer's own. For one call at a time
     * and calls in order it must run one task after the other.
     */
    public Builder executor(Executor executor) {
      this.executor = Optional.of(executor);
      return this;
    }

    /** How long to wait for a connection, and for an answer; 30 s unless set. */
    public Builder requestTimeout(Duration requestTimeout) {
      this.requestTimeout = positive(requestTimeout, "requestTimeout");
      return this;
    }

    /**
     * After how long without a byte a stream is given up; 45 s unless set. Gateways send something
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
     * How to wait between attempts: 250 ms doubling to 30 s with full jitter unless set. What a
     * gateway asks for is waited in any case. {@code maxAttempts} means nothing here: a buffer
     * never gives up.
     */
    public Builder retry(RetryPolicy retry) {
      this.retry = Objects.requireNonNull(retry, "retry");
      return this;
    }

    /** How many events may wait to land, 1 to 10,000,000; 100,000 unless set. */
    public Builder maxPending(int maxPending) {
      if (maxPending < 1 || maxPending > 10_000_000) {
        throw new IllegalArgumentException("maxPending: 1 to 10,000,000: " + maxPending);
      }
      this.maxPending = maxPending;
      return this;
    }

    /**
     * Opens the buffer. Does not wait for a gateway.
     *
     * @throws IllegalStateException if no gateway or no directory was named
     * @throws LocalBufferException if the file is open already, here or in another process, belongs
     *     to another key, or cannot be used
     */
    public LocalBuffer open() {
      if (gateways.isEmpty()) {
        throw new IllegalStateException("gateway: name at least one");
      }
      if (directory == null) {
        throw new IllegalStateException("directory: name one");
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
