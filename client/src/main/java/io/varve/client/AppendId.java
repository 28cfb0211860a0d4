package io.varve.client;

import java.util.Objects;
import java.util.UUID;

/**
 * The idempotency key of an append: a retry with the same id gets the original result.
 *
 * <p>The client generates one for every append. Supply your own only if retries must outlive the
 * client, as with an outbox: get one from {@link VarveClient#newAppendId()}, store it with the
 * events, and use it for every attempt.
 *
 * @param id the append id
 * @param knownPosition a head position that the caller knew before the first attempt. It lets the
 *     log reject an id that it may have forgotten ({@link FateUnknownException}) rather than write
 *     twice, so it must not change between attempts
 */
public record AppendId(UUID id, long knownPosition) {

  public AppendId {
    Objects.requireNonNull(id, "id");
    if (knownPosition < 0) {
      throw new IllegalArgumentException("a position is never negative: " + knownPosition);
    }
  }
}
