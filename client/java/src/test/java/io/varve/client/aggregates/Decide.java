package io.varve.client.aggregates;

import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.Effect;
import io.varve.client.commands.EventSourceId;
import java.util.List;
import java.util.function.Function;

/** Loads a source's state, and appends what a function returns for it. */
@Command
record Decide<S>(Aggregate<S> aggregate, String source, Function<S, List<?>> events) {
  Effect handle(Decision decision) {
    EventSourceId id = EventSourceId.of(source);
    return Effect.append(id, events.apply(decision.load(aggregate, id)).toArray());
  }
}
