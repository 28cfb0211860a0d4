package io.varve.peers;

import io.varve.client.aggregates.Aggregate;
import io.varve.client.aggregates.Aggregates;
import io.varve.client.commands.Command;
import io.varve.client.commands.CommandResult;
import io.varve.client.commands.Commands;
import io.varve.client.commands.Decision;
import io.varve.client.commands.Effect;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventSourceType;
import io.varve.client.commands.EventType;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.EventWith;

/** Adds commands that decide on cached states. */
public final class VarveCachedCommands extends VarveCommands {
  private static final Aggregate<Integer> PAYMENTS =
      Aggregate.of(Received.class, () -> 0, (count, event) -> count + 1);

  private final Commands commands;

  private VarveCachedCommands(String targets, int sources) {
    super(targets, true);
    EventTypes types = EventTypes.of(Received.class);
    this.commands =
        Commands.builder(client)
            .eventTypes(types)
            .aggregates(Aggregates.builder(client, types, PAYMENTS).cacheSize(sources).build())
            .build();
  }

  /** Arguments: the nodes' addresses, and the number of sources. */
  public static void main(String[] args) throws Exception {
    int sources = Integer.parseInt(args[1]);
    new CommandDriver(new VarveCachedCommands(args[0], sources), sources).serve();
  }

  @Override
  public boolean decideOnCachedState(int thread, String source, String tag) {
    return commands.execute(new Receive(EventSourceId.of(source), tag))
        instanceof CommandResult.Appended;
  }

  /** Has the JSON of a {@link Payment}. */
  @EventType(Payment.TYPE)
  record Received(
      String paymentId,
      String traceId,
      String payee,
      int amountCents,
      String method,
      String note) {}

  @Command
  @EventSourceType(Payment.SOURCE_TYPE)
  record Receive(EventSourceId account, String tag) {
    Effect handle(Decision decision) {
      CommandDriver.requireHistory(decision.load(PAYMENTS, account));
      Payment one = Payment.random();
      Received event =
          new Received(
              one.paymentId(),
              one.traceId(),
              one.payee(),
              one.amountCents(),
              one.method(),
              one.note());
      return Effect.append(account, EventWith.of(event).tags(tag));
    }
  }
}
