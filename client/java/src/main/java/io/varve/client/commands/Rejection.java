package io.varve.client.commands;

import java.util.Objects;

/**
 * Why a command is rejected. Nothing is appended, {@link Commands#run} throws {@link
 * RejectedException}, and {@link Commands#execute} returns {@link CommandResult.Rejected}.
 *
 * <pre>{@code
 * record NotEnoughMoney(long missing) implements Rejection {}
 *
 * return Effect.reject(new NotEnoughMoney(amount - balance));
 * }</pre>
 *
 * <p>A rejection returned together with events rejects them all.
 */
public interface Rejection {

  /** Creates a rejection with a human-readable reason. */
  static Rejection because(String reason) {
    return new Because(reason);
  }

  /**
   * A rejection with a human-readable reason.
   *
   * @param reason the reason
   */
  record Because(String reason) implements Rejection {
    public Because {
      Objects.requireNonNull(reason, "reason");
    }
  }
}
