package io.varve.client.localfirst;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Shared by the push and pull loops: gateway access, ledger access, and recovery when the log and
 * the buffer diverge. Thread-safe.
 */
final class SyncContext {

  private final ReentrantLock changing = new ReentrantLock();
  private final Gateways gateways;
  private final StoreThread storeThread;
  private final BufferState ledger;
  private final String clientId;
  private final Consumer<BufferMove> moved;

  /** Calls {@code moved} on the store thread when the buffer id changes. */
  SyncContext(
      Gateways gateways,
      StoreThread storeThread,
      BufferState ledger,
      String clientId,
      Consumer<BufferMove> moved) {
    this.gateways = gateways;
    this.storeThread = storeThread;
    this.ledger = ledger;
    this.clientId = clientId;
    this.moved = moved;
  }

  Gateways gateways() {
    return gateways;
  }

  String clientId() {
    return clientId;
  }

  <T> T read(Function<BufferState, T> what) throws InterruptedException {
    return on(false, what);
  }

  /** Applies a change without an fsync; for state that can be fetched again after a crash. */
  <T> T change(Function<BufferState, T> what) throws InterruptedException {
    return on(false, what);
  }

  /** Applies a change durably. */
  <T> T changeDurably(Function<BufferState, T> what) throws InterruptedException {
    return on(true, what);
  }

  /**
   * Applies pulled items.
   *
   * @param names the sources that the items cover completely
   */
  void take(UUID identity, Set<String> names, List<Pulled> items) throws InterruptedException {
    change(ledger -> {
      ledger.sources().pulled(identity, names, items);
      return true;
    });
  }

  /** Applies a change asynchronously. */
  void changeLater(Consumer<BufferState> what) {
    var _ =
        storeThread.submit(
            false,
            () -> {
              what.accept(ledger);
              return true;
            });
  }

  /** The identity of the log, once known. */
  Optional<UUID> logIdentity() throws InterruptedException {
    return read(ledger -> ledger.identity().logIdentity());
  }

  private <T> T on(boolean durable, Function<BufferState, T> what) throws InterruptedException {
    try {
      return storeThread.submit(durable, () -> what.apply(ledger)).get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new IllegalStateException(e.getCause());
    }
  }

  /** Fetches a buffer's last committed sequence number, whatever the log's current identity. */
  ResponseParser.Fields origin(String bufferId) throws GatewayException, InterruptedException {
    return ResponseParser.fields(gateways.get("/v1/origin" + originQuery(bufferId)));
  }

  /** The same, and where a restore has cut the events that the buffer sent to a former log. */
  private ResponseParser.Fields origin(String bufferId, Optional<UUID> formerLog)
      throws GatewayException, InterruptedException {
    return ResponseParser.fields(
        gateways.get("/v1/origin" + originQuery(bufferId).add("formerLog", formerLog)));
  }

  private Gateways.Query originQuery(String bufferId) {
    return new Gateways.Query().add("bufferId", bufferId).add("clientId", clientId);
  }

  /**
   * Records the log identity. If it changed, switches logs and returns false to restart the round.
   */
  boolean requireSameLog(UUID identity) throws GatewayException, InterruptedException {
    Optional<UUID> known =
        change(ledger -> {
          ledger.identity().learn(identity);
          return ledger.identity().logIdentity();
        });
    if (known.equals(Optional.of(identity))) {
      return true;
    }
    changeLog(known);
    return false;
  }

  /**
   * Verifies a suspected change of log identity and switches to the new log. The caller must then
   * restart its round.
   *
   * @param believed the identity that the caller assumed; if it is no longer current, the other
   *     loop has already switched
   */
  void changeLog(Optional<UUID> believed) throws GatewayException, InterruptedException {
    changing.lockInterruptibly();
    try {
      if (logIdentity().equals(believed)) {
        goOver(believed);
      }
    } finally {
      changing.unlock();
    }
  }

  private void goOver(Optional<UUID> before) throws GatewayException, InterruptedException {
    Map<String, RestoredBuffer> buffers = new HashMap<>();
    Optional<UUID> now = Optional.empty();
    for (String bufferId : read(ledger -> ledger.moving().heldBuffers())) {
      ResponseParser.Fields origin = origin(bufferId, before);
      UUID identity = origin.logIdentity();
      if (now.isPresent() && !now.get().equals(identity)) {
        throw GatewayException.invalidAnswer("the gateways serve different logs");
      }
      now = Optional.of(identity);
      buffers.put(bufferId, RestoredBuffer.of(origin));
    }
    UUID identity = now.orElseThrow();
    if (before.equals(now)) {
      throw GatewayException.of(
          409, "LOG_IDENTITY_MISMATCH", "the gateways disagree about the log's identity");
    }
    on(
        true,
        ledger -> {
          moved.accept(ledger.moving().changeLog(identity, buffers));
          return true;
        });
  }

  /** Switches to a new buffer id because the sequence numbers no longer match the log. */
  void changeBuffer(PushRun run, String reason, long through) throws InterruptedException {
    on(
        true,
        ledger -> {
          ledger.moving().changeBuffer(run, reason, through).ifPresent(moved);
          return true;
        });
  }
}
