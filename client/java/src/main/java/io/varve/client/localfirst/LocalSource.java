package io.varve.client.localfirst;

import io.varve.client.NewEvent;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A local view of an event source: the pulled events, overlaid with local events until those are
 * pulled back from the log. Reads never use the network. Thread-safe.
 *
 * @param <S> the state type
 */
public final class LocalSource<S> implements AutoCloseable {

  private final LocalBuffer buffer;
  private final LocalSourceState<S> state;
  private final Listeners<LocalView<S>> listeners;
  private final CompletableFuture<Void> caughtUp = new CompletableFuture<>();

  LocalSource(LocalBuffer buffer, LocalSourceState<S> state, ListenerThread listenerThread) {
    this.buffer = buffer;
    this.state = state;
    this.listeners = new Listeners<>(listenerThread);
  }

  /**
   * Returns the gateway's reason for denying reads, if any. Other sources are unaffected. Once a
   * gateway also confirms that no grant or share covers the source, the buffer deletes its copy,
   * and only unsent events and pending intents remain in the state.
   */
  public Optional<LocalProblem> problem() {
    return buffer.refusal(name());
  }

  /** The source's name. */
  public String name() {
    return state.name();
  }

  /** Returns a builder for an event of this source. */
  public NewEvent.Builder event(String type) {
    return NewEvent.builder(name(), type);
  }

  /**
   * Appends an event. On return, the event and its sequence number are on disk, so it will be
   * pushed even after a crash. Works offline.
   *
   * @param event an event of this source; at most 5 MiB as JSON. The log's limits apply when it is
   *     pushed
   * @return the event's sequence number in the buffer, starting at 1
   * @throws IllegalArgumentException if the event belongs to another source or is too large
   * @throws io.varve.client.OverloadedException if too many events have not committed yet
   * @throws io.varve.client.ClientClosedException if the buffer was closed
   * @throws LocalBufferException if the file cannot be written
   */
  public long append(NewEvent event) {
    requireOwn(event);
    return buffer.append(event);
  }

  /**
   * Like {@link #append}, without blocking. Concurrent appends share one fsync.
   *
   * @return a future that completes when the event is on disk, or fails with the exceptions of
   *     {@link #append}
   * @throws IllegalArgumentException if the event belongs to another source or is too large
   */
  public CompletableFuture<Long> appendAsync(NewEvent event) {
    requireOwn(event);
    return buffer.appendAsync(event);
  }

  private void requireOwn(NewEvent event) {
    if (!event.source().equals(name())) {
      throw new IllegalArgumentException(
          "event.source: '" + event.source() + "' is not this source, '" + name() + "'");
    }
  }

  /**
   * Returns the current state, including pending local events. An exception that the reducer throws
   * for a pending event propagates to the caller.
   *
   * @throws LocalBufferException if the reducer has failed for a pulled event; no further events
   *     are reduced until the source is reopened
   */
  public S state() {
    return view().state();
  }

  /** Returns a consistent snapshot of the state and its freshness; throws like {@link #state}. */
  public LocalView<S> view() {
    return state.view();
  }

  /** Returns the number of local events of this source that have not committed yet. */
  public int pending() {
    return view().pending();
  }

  /**
   * Returns a future that completes when the source first reaches the log's head after being
   * opened. It fails with {@link io.varve.client.ClientClosedException} if the source is closed
   * first.
   */
  public CompletableFuture<Void> caughtUp() {
    return caughtUp.copy();
  }

  /**
   * Calls a listener with the newest view after changes, one call at a time, on the buffer's
   * listener executor. Changes made while the listener is busy are coalesced.
   */
  public Registration onChange(Consumer<? super LocalView<S>> listener) {
    return listeners.add(listener);
  }

  /**
   * Stops following the source. Its stored state stays in the file, and its pending events are
   * still pushed. Idempotent.
   */
  @Override
  public void close() {
    buffer.close(this);
  }

  LocalSourceState<S> sourceState() {
    return state;
  }

  /** Called after a commit. */
  void changed() {
    if (state.caughtUp()) {
      caughtUp.complete(null);
    }
    listeners.changed(this::view);
  }

  void closed(RuntimeException reason) {
    listeners.clear();
    caughtUp.completeExceptionally(reason);
  }
}
