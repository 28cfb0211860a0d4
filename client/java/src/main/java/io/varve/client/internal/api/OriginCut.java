package io.varve.client.internal.api;

import java.util.List;

/**
 * Where a restore to a point that the operator chose has cut a local-first client's buffer.
 *
 * @param lastSequence the buffer's committed events after this sequence number were cut, and must
 *     not be resent; 0 = all
 * @param position the last position that the restore kept. Later events are newer than those that
 *     were cut
 * @param voids the later sequence numbers whose events were erased or discarded. Do not offer those
 *     to the user either
 */
public record OriginCut(long lastSequence, long position, List<Long> voids) {
  public OriginCut {
    voids = List.copyOf(voids);
  }
}
