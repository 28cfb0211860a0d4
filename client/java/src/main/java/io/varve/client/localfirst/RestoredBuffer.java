package io.varve.client.localfirst;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * What a log with a new identity has of one buffer.
 *
 * @param through the last sequence number that has committed, as an event or a void
 * @param keptThrough the last sequence number before those that were cut
 * @param lost how many of the numbers up to {@code keptThrough} the restore has lost
 * @param cutPosition the restore point if the operator chose it, so that no committed event may be
 *     resent
 * @param voids the numbers after {@code keptThrough} whose events may have been erased
 */
record RestoredBuffer(
    long through, long keptThrough, long lost, Optional<Long> cutPosition, Set<Long> voids) {

  boolean isCut() {
    return cutPosition.isPresent();
  }

  static RestoredBuffer of(ResponseParser.Fields origin) throws GatewayException {
    long through = origin.number("landedThrough");
    boolean isCut = origin.byName().containsKey("cutAfter");
    long keptThrough = isCut ? origin.number("cutAfter") : through;
    long lost = origin.byName().containsKey("lostEvents") ? origin.number("lostEvents") : 0;
    Set<Long> voids = new HashSet<>();
    if (isCut) {
      origin.array("cutVoids").forEach(number -> voids.add(number.asLong()));
    }
    return new RestoredBuffer(
        through,
        keptThrough,
        isCut ? 0 : lost,
        isCut ? Optional.of(origin.number("cutPosition")) : Optional.empty(),
        voids);
  }
}
