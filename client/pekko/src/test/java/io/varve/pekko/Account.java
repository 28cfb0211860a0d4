package io.varve.pekko;

import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;

// snippet: pekko-entity
class Account extends EventSourcedBehavior<Account.Deposit, Account.Deposited, Account.State> {
  interface Json {}

  record Deposit(long amount, ActorRef<Long> replyTo) {}

  record Deposited(long amount) implements Json {}

  record State(long balance) implements Json {}

  Account(String id) {
    super(PersistenceId.of("Account", id));
  }

  @Override
  public State emptyState() {
    return new State(0);
  }

  @Override
  public CommandHandler<Deposit, Deposited, State> commandHandler() {
    return (state, deposit) ->
        Effect()
            .persist(new Deposited(deposit.amount()))
            .thenReply(deposit.replyTo(), State::balance);
  }

  @Override
  public EventHandler<State, Deposited> eventHandler() {
    return (state, event) -> new State(state.balance() + event.amount());
  }

  @Override
  public RetentionCriteria retentionCriteria() {
    return RetentionCriteria.snapshotEvery(100, 2);
  }
}
// end
