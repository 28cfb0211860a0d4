package io.varve.client.internal.append;

import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.LeaderSearch;
import io.varve.client.internal.transport.LogState;
import io.varve.client.internal.transport.Network;
import io.varve.client.internal.transport.Nodes;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Finds out whether another node leads than the one that takes the client's appends. Belongs to the
 * append thread.
 */
final class LeaderWatch {

  /** How often, while there are appends, the node is asked who leads. */
  private static final long ASK_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Nodes nodes;
  private final LogState log;
  private final Network network;
  private final BiConsumer<AppendStream, Address> whenAnotherLeads;
  private long askedNanos;
  private boolean searching;

  /**
   * A watch.
   *
   * @param whenAnotherLeads takes the stream that was asked about, and the node that leads; called
   *     on the append thread
   */
  LeaderWatch(
      Nodes nodes,
      LogState log,
      Network network,
      BiConsumer<AppendStream, Address> whenAnotherLeads) {
    this.nodes = nodes;
    this.log = log;
    this.network = network;
    this.whenAnotherLeads = whenAnotherLeads;
  }

  /** A stream was opened. */
  void opened() {
    askedNanos = network.clock().nanoTime();
  }

  /** Some answer has named a leader. */
  void leaderNamed(AppendStream on) {
    if (nodes.leader().filter(named -> !named.equals(on.address())).isPresent()) {
      search(on);
    }
  }

  /**
   * Asks the node itself who leads, if that is due: one that has stepped down forwards without a
   * word, since a stream's headers come only once.
   */
  void askIfDue(AppendStream on, long now) {
    if (now - askedNanos < ASK_NANOS) {
      return;
    }
    askedNanos = now;
    LeaderSearch.askOne(
        nodes,
        log,
        network,
        on.address(),
        named -> {
          if (!named.equals(on.address())) {
            // Not if the client is closed.
            boolean unused = network.appendThread().execute(() -> search(on));
          }
        });
  }

  /** Asks the others; only a node that says of itself that it leads counts. */
  void search(AppendStream on) {
    if (searching) {
      return;
    }
    searching = true;
    LeaderSearch.start(
        nodes,
        log,
        network,
        on.address(),
        new LeaderSearch.Callback() {
          @Override
          public void found(Address address, boolean leads) {
            boolean unused =
                network
                    .appendThread()
                    .execute(
                        () -> {
                          searching = false;
                          if (leads) {
                            whenAnotherLeads.accept(on, address);
                          }
                        });
          }

          @Override
          public void none(Failure failure) {
            boolean unused = network.appendThread().execute(() -> searching = false);
          }
        });
  }
}
