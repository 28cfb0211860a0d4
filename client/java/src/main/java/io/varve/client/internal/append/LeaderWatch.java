package io.varve.client.internal.append;

import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.LeaderSearch;
import io.varve.client.internal.transport.LogState;
import io.varve.client.internal.transport.Network;
import java.util.function.BiConsumer;

/** Detects when the node receiving the appends is no longer the leader. Append thread only. */
final class LeaderWatch {

  private final LogState log;
  private final Network network;
  private final BiConsumer<AppendStream, Address> whenAnotherLeads;
  private boolean searching;

  /**
   * Creates a watch.
   *
   * @param whenAnotherLeads called on the append thread with the checked stream and the new leader
   */
  LeaderWatch(LogState log, Network network, BiConsumer<AppendStream, Address> whenAnotherLeads) {

    this.log = log;
    this.network = network;
    this.whenAnotherLeads = whenAnotherLeads;
  }

  /** Starts a search if a response has named a different leader. */
  void leaderNamed(AppendStream on) {
    if (on.nodes().leader().filter(named -> !named.equals(on.address())).isPresent()) {
      search(on);
    }
  }

  /**
   * Periodically asks the stream's node for the leader. A node that has stepped down forwards
   * silently, because a stream's headers are sent only once.
   */
  void askIfDue(AppendStream on, long now) {
    if (!on.call().takeLeaderCheck(now)) {
      return;
    }

    LeaderSearch.askOne(
        on.nodes(),
        log,
        network,
        on.address(),
        named -> {
          if (!named.equals(on.address())) {
            // A closed client drops the task.
            boolean _ = network.appendThread().execute(() -> search(on));
          }
        });
  }

  /** Queries the other nodes, and accepts only one that confirms its own leadership. */
  void search(AppendStream on) {
    if (searching) {
      return;
    }
    searching = true;
    LeaderSearch.start(
        on.nodes(),
        log,
        network,
        on.address(),
        new LeaderSearch.Callback() {
          @Override
          public void found(Address address, boolean leads) {
            boolean _ =
                network
                    .appendThread()
                    .execute(() -> {
                      searching = false;
                      if (leads) {
                        whenAnotherLeads.accept(on, address);
                      }
                    });
          }

          @Override
          public void none(Failure failure) {
            boolean _ = network.appendThread().execute(() -> searching = false);
          }
        });
  }
}
