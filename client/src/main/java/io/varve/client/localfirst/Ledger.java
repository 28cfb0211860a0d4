package io.varve.client.localfirst;

/**
 * What the buffer knows, in memory and in its file alike. Used by the store thread only; it does no
 * input or output besides the file, and waits for nothing.
 *
 * @param identity who the buffer is, and which log it belongs to
 * @param sources what is open, and what was pulled of it
 * @param outbox the buffer's own events that have not landed
 * @param moving what becomes of those when the log or the buffer is not what it was
 */
record Ledger(BufferIdentity identity, OpenSources sources, Outbox outbox, Moving moving) {

  /**
   * What is in the file.
   *
   * @param maxPending how many events may wait to land
   */
  static Ledger open(BufferStore store, String clientId, long maxPending) {
    BufferIdentity identity = new BufferIdentity(store, clientId);
    OpenSources sources = new OpenSources(store, identity, new IntentBook(store, clientId));
    if (!sources.intents().isEmpty()) {
      sources.openVerdicts();
    }
    Outbox outbox = new Outbox(store, identity, sources, maxPending);
    return new Ledger(identity, sources, outbox, new Moving(store, identity, sources, outbox));
  }
}
