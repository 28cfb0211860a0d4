package io.varve.client;

import java.util.List;

/**
 * What a caller's shares allow for a source.
 *
 * @param access the highest access of the shares that cover it; none for a revoked user or client
 * @param conditions add these to an append that relies on the answer. They fail once any share of
 *     the caller has changed
 */
public record ShareCheck(Share.Access access, List<ExpectedVersion> conditions) {
  public ShareCheck {
    conditions = List.copyOf(conditions);
  }
}
