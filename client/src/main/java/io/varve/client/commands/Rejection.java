package io.varve.client.commands;

import java.util.Objects;

/**
 * Rejects a command. When {@code handle()} returns one, nothing is appended and the result is
 * {@link CommandResult.Rejected}. Preferably implement it with records of the sealed return type of
 * {@code handle()}:
 *
 * <pre>{@code
 * sealed interface Outcome permits MoneyWithdrawn, NotEnoughMoney {}
 *
 * @EventType("MoneyWithdrawn")
 * record MoneyWithdrawn(BigDecimal amount) implements Outcome {}
 *
 * record NotEnoughMoney(BigDecimal missing) implements Outcome, Rejection {}
 * }</pre>
 *
 * <p>A rejection returned together with events rejects them all. An aggregate's update can return
 * one too, and then throws {@link RejectedException}.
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
