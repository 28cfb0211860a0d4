package io.varve.client.localfirst;

/** The connectivity and wake-up signal that a sync loop shares with the buffer. Thread-safe. */
final class LoopState {

  private final Signal signal = new Signal();
  private final Runnable linkChanged;
  private volatile GatewayConnectivity link = GatewayConnectivity.UNKNOWN;

  /** Calls {@code linkChanged} on the loop's thread whenever connectivity changes. */
  LoopState(Runnable linkChanged) {
    this.linkChanged = linkChanged;
  }

  /** The signal that wakes the loop for new work. */
  Signal signal() {
    return signal;
  }

  GatewayConnectivity link() {
    return link;
  }

  void link(GatewayConnectivity now) {
    if (!now.equals(link)) {
      link = now;
      linkChanged.run();
    }
  }
}
