package io.varve.client.localfirst;

/**
 * The buffer's state, in memory and in its file. Store thread only; never waits or does I/O except
 * on that file.
 *
 * @param identity the client, buffer and log identities
 * @param sources the open sources and their pulled events
 * @param outbox the local events that have not committed
 * @param moving renumbers those events when the log and the buffer diverge
 * @param grants the client's grants and shares, which any thread may read
 */
record BufferState(
    BufferIdentity identity,
    OpenSources sources,
    Outbox outbox,
    BufferMover moving,
    GrantsCache grants) {

  /**
   * Loads the state from the file.
   *
   * @param maxPending the maximum number of events waiting to commit
   */
  static BufferState open(BufferStore store, String clientId, long maxPending) {
    BufferIdentity identity = new BufferIdentity(store, clientId);
    OpenSources sources = new OpenSources(store, identity, new IntentTracker(store, clientId));
    if (!sources.intents().isEmpty()) {
      sources.openVerdicts();
    }
    Outbox outbox = new Outbox(store, identity, sources, maxPending);
    return new BufferState(
        identity,
        sources,
        outbox,
        new BufferMover(store, identity, sources, outbox),
        new GrantsCache(store));
  }
}
