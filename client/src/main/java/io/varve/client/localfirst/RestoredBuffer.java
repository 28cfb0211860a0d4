package io.varve.client.localfirst;

/**
 * What a log with a new identity has of one buffer.
 *
 * @param through the last sequence number that has committed, as an event or a void
 * @param keptThrough the last sequence number before those that were cut
 * @param lost how many of the numbers up to {@code keptThrough} the restore has lost
 * @param isCut the operator chose the restore point, so no committed event may be resent
 */
record RestoredBuffer(long through, long keptThrough, long lost, boolean isCut) {

  static RestoredBuffer of(ResponseParser.Fields origin) throws GatewayException {
    long through = origin.number("landedThrough");
    boolean isCut = origin.byName().containsKey("cutAfter");
    long keptThrough = isCut ? origin.number("cutAfter") : through;
    long lost = origin.byName().containsKey("lostEvents") ? origin.number("lostEvents") : 0;
    return new RestoredBuffer(through, keptThrough, lost - (through - keptThrough), isCut);
  }
}
