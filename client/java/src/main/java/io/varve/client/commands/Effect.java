package io.varve.client.commands;

import java.util.List;
import java.util.Objects;

/**
 * What a command's {@code handle()} returns: events, timers and shares to append, or a rejection.
 * Immutable, and equal to another with the same contents. If such a {@code handle()} throws {@link
 * RejectedException}, as a nested {@link Commands#run} does, the command is rejected too.
 *
 * <pre>{@code
 * return payer.balance() < amount
 *     ? Effect.reject("not enough money")
 *     : Effect.append(from, new MoneyWithdrawn(amount))
 *         .and(Effect.append(to, new MoneyDeposited(amount)));
 * }</pre>
 */
public sealed interface Effect permits EffectParts {
  /**
   * Appends to a source, in this order.
   *
   * @param events event objects, {@link io.varve.client.serialization.EventWith}s, {@link
   *     io.varve.client.Timer}s or {@link io.varve.client.Share}s, or collections of these
   */
  static Effect append(EventSourceId source, Object... events) {
    return new EffectParts(List.of(Handled.of(source, events)));
  }

  /** Rejects the command, so that nothing is appended. */
  static Effect reject(Rejection rejection) {
    return new EffectParts(List.of(Objects.requireNonNull(rejection, "rejection")));
  }

  /** Rejects the command with a human-readable reason. */
  static Effect reject(String reason) {
    return reject(Rejection.because(reason));
  }

  /** Succeeds without appending anything. */
  static Effect none() {
    return new EffectParts(List.of());
  }

  /** Returns both effects as one atomic append. If either rejects, the result does. */
  Effect and(Effect next);

  /** Returns what was passed to each {@link #append}, in order, even if the effect also rejects. */
  default List<Handled> appends() {
    return ((EffectParts) this)
        .parts().stream().filter(Handled.class::isInstance).map(Handled.class::cast).toList();
  }
}
