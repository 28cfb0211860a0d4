package io.varve.client.internal.transport;

import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.ReadBatchRequest;
import io.varve.proto.v1.ReadBatchResponse;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves reads from a lagging node to one that is up to date. If there is none, they stay.
 * Thread-safe.
 *
 * <p>Every response says whether its node lags. A call that waits gets no such header, so its node
 * is polled. The probe is an empty {@code ReadBatch}, which needs no right, leader or disk.
 */
public final class NodeWatch {

  private static final Logger LOG = LoggerFactory.getLogger(NodeWatch.class);

  /** A healthy node may miss a shorter timeout, which is therefore only a reason to check it. */
  public static final long MIN_FAILOVER_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** A probe's timeout, and the minimum interval between checks of one node. */
  private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** An open call that any node can serve. */
  public interface Movable {
    /** Repeats or resumes the call on the node that is now in use. Must not block. */
    void move();
  }

  private final Nodes nodes;
  private final Network network;
  private final Map<Movable, Address> calls = new ConcurrentHashMap<>();
  private final Set<Address> justChecked = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean polling = new AtomicBoolean();

  NodeWatch(Nodes nodes, Network network) {
    this.nodes = nodes;
    this.network = network;
  }

  /** Polls a call's node until the call is {@linkplain #remove removed}. */
  public void add(Movable call, Address address) {
    calls.put(call, address);
    pollLater();
  }

  public void remove(Movable call) {
    calls.remove(call);
  }

  private void pollLater() {
    if (!polling.get() && polling.compareAndSet(false, true)) {
      // A closed client drops the task.
      network.networkThread().schedule(this::poll, POLL_NANOS);
    }
  }

  private void poll() {
    polling.set(false);
    if (!calls.isEmpty()) {
      if (nodes.all().size() > 1) {
        calls.values().forEach(this::check);
      }
      pollLater();
    }
  }

  /** Probes a node, unless it just was. Fails over if it is silent, and leaves it if it lags. */
  public void check(Address address) {
    if (justChecked.add(address)) {
      TaskThread thread = network.networkThread();
      thread.schedule(() -> justChecked.remove(address), PROBE_NANOS);
      // On the caller's thread, the probe would inherit the deadline of its gRPC context.
      boolean _ =
          thread.execute(() ->
              probe(
                  address,
                  () -> searchIfLagging(address),
                  failure -> {
                    if (failure.blamesNode()) {
                      nodes.failed(address);
                    }
                  }));
    }
  }

  private void searchIfLagging(Address address) {
    if (!nodes.isLagging(address)) {
      return;
    }
    AtomicBoolean found = new AtomicBoolean();
    for (Address other : nodes.all()) {
      if (!other.equals(address)) {
        probe(
            other,
            () -> {
              if (nodes.isUpToDate(other) && found.compareAndSet(false, true)) {
                leave(address, other);
              }
            },
            failure -> {});
      }
    }
  }

  private void leave(Address lagging, Address upToDate) {
    if (nodes.replaceIfLagging(upToDate)) {
      LOG.info("node {} is lagging, reading from {}", lagging, upToDate);
    }
    // A copy, because a moved call may return to the map.
    Map.copyOf(calls)
        .forEach((call, address) -> {
          if (address.equals(lagging)) {
            call.move();
          }
        });
  }

  private void probe(Address address, Runnable answered, Consumer<Failure> failed) {
    UnaryCall.start(
        nodes,
        address,
        LogServiceGrpc.getReadBatchMethod(),
        ReadBatchRequest.getDefaultInstance(),
        PROBE_NANOS,
        new UnaryCall.Callback<ReadBatchResponse>() {
          @Override
          public void answered(ReadBatchResponse response, Optional<Address> leader) {
            answered.run();
          }

          @Override
          public void failed(Failure failure, Optional<Address> leader) {
            failed.accept(failure);
          }
        });
  }
}
