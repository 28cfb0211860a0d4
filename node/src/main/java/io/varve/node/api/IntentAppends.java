package io.varve.node.api;

import io.varve.node.wire.Errors;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Reaction;
import io.varve.sources.Intents;
import io.varve.sources.LogNames;
import java.util.Optional;

/** Rejects appends that would forge an intent, or leave it without exactly one verdict. */
final class IntentAppends {
  private IntentAppends() {}

  static Optional<Error> check(Append append, ActiveLevel level) {
    boolean decides = Intents.isVerdict(append.getReaction());
    int last = append.getEventsCount() - 1;
    // Timers and shares are stored first, wherever they stand.
    while (last > 0 && (append.getEvents(last).hasTimer() || append.getEvents(last).hasShare())) {
      last--;
    }
    for (int i = 0; i <= last; i++) {
      NewEvent event = append.getEvents(i);
      Optional<String> wrong =
          Intents.areIn(event.getSource())
              ? checkIntent(append, event, level)
              : Intents.verdictsAreIn(event.getSource()) || (decides && i == last)
                  ? checkVerdict(append.getReaction(), event, decides && i == last)
                  : Optional.empty();
      if (wrong.isPresent()) {
        String field = "append.events[" + i + "].source";
        return Optional.of(Errors.invalid(field, field + ": " + wrong.get()));
      }
    }
    return Optional.empty();
  }

  private static Optional<String> checkIntent(Append append, NewEvent intent, ActiveLevel level) {
    Optional<String> inactive = level.whyInactive(Capability.INTENTS);
    if (inactive.isPresent()) {
      return Optional.of("it is a source of intents; " + inactive.get());
    }
    return append.hasOrigin()
            && intent.getSource().equals(Intents.SOURCES + append.getOrigin().getClientId())
        ? Optional.empty()
        : Optional.of("a source of intents accepts only events pushed by its own client");
  }

  private static Optional<String> checkVerdict(
      Reaction reaction, NewEvent verdict, boolean isWhereOneBelongs) {
    boolean right =
        isWhereOneBelongs
            && LogNames.isDefault(reaction.getLog())
            && Intents.areIn(reaction.getSource())
            && verdict.getSource().equals(Intents.verdictSource(reaction.getSource()))
            && (verdict.getType().equals(Intents.ACCEPTED)
                || verdict.getType().equals(Intents.REFUSED))
            && !verdict.getKey().isEmpty();
    return right
        ? Optional.empty()
        : Optional.of(
            "a verdict must be the last event of an append that reacts to its intent under"
                + " the mark of intents, be in that client's source of verdicts, and have a key"
                + " and the type "
                + Intents.ACCEPTED
                + " or "
                + Intents.REFUSED);
  }
}
