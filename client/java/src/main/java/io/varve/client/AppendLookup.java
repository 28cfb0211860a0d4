package io.varve.client;

import java.util.Objects;
import java.util.Optional;

/**
 * The result of looking up an append by its id.
 *
 * @param head the head at the time of the lookup
 * @param appended the original result, marked as replayed; empty if no append with that id has
 *     committed up to {@code head}. An append that is still in flight may commit later
 */
public record AppendLookup(long head, Optional<AppendResult.Appended> appended) {
  public AppendLookup {
    Objects.requireNonNull(appended, "appended");
  }
}
