package io.varve.client.commands;

import io.varve.client.AppendLookup;
import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.Condition;
import io.varve.client.DeadlineExceededException;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.OutcomeUnknownException;
import io.varve.client.OverloadedException;
import io.varve.client.UnavailableException;
import io.varve.client.commands.DecisionMaker.Decided;
import io.varve.client.internal.aggregates.Run;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Converts a decision to an append request, and an append result to a command result. */
final class CommandAppend {

  private CommandAppend() {}

  /**
   * Returns a decision's append, or its result if nothing needs to be appended.
   *
   * @throws CommandFailedException if the decision has too many conditions
   */
  static Run<CommandResult> of(Invocation call, Decided decided) {
    String log = decided.unit().client().logName();
    Optional<CommandResult> settled = settled(decided, log);
    if (settled.isPresent()) {
      return new Run.Settled<>(settled.get());
    }
    AppendRequest request = request(call, decided);
    return new Run.Append<>(
        request, (response, attempt) -> result(decided, request, response, attempt, log));
  }

  private static Optional<CommandResult> settled(Decided decided, String log) {
    if (decided.rejection().isPresent()) {
      return Optional.of(new CommandResult.Rejected(decided.rejection().get()));
    }
    return decided.unit().events().isEmpty()
            && decided.unit().timers().isEmpty()
            && decided.unit().shares().isEmpty()
        ? Optional.of(
            new CommandResult.Appended(
                List.of(),
                Optional.empty(),
                0,
                0,
                new AppendDetails(log, Map.of(), List::of),
                Optional.empty(),
                false))
        : Optional.empty();
  }

  private static AppendRequest request(Invocation call, Decided decided) {
    UnitOfWork unit = decided.unit();
    List<Condition> conditions = unit.checks().conditions();
    if (conditions.size() > ConditionSet.MAX) {
      throw call.model()
          .failed(
              "it makes "
                  + conditions.size()
                  + " checks; the log allows at most "
                  + ConditionSet.MAX
                  + ": read by fewer filters, or split the command",
              null);
    }
    return new AppendRequest(
        unit.events(),
        conditions,
        call.appendId()
            .<AppendRequest.Identity>map(AppendRequest.Explicit::new)
            .orElse(AppendRequest.Automatic.INSTANCE),
        Optional.empty(),
        Optional.empty(),
        call.reaction(),
        unit.timers(),
        unit.shares());
  }

  private static CommandResult result(
      Decided decided, AppendRequest request, AppendResult answer, int attempt, String log) {
    if (answer instanceof AppendResult.Conflict conflict) {
      return new CommandResult.ConcurrencyViolation(
          request.conditions(), conflict.failed(), attempt);
    }
    AppendResult.Appended appended = (AppendResult.Appended) answer;
    decided.unit().committed(appended);
    return appended(
        appended, request.events(), request.conditions(), decided.unit().firstSource(), log);
  }

  /**
   * Whether an execution with an append id must look that id up again. An earlier attempt may have
   * committed since the first lookup, so that {@code handle()} has decided on its own events.
   */
  static boolean mayHideCommit(CommandResult result) {
    return result instanceof CommandResult.Rejected
        || (result instanceof CommandResult.Appended appended && appended.recorded().isEmpty());
  }

  /** The same for a failure. If the cluster does not respond, callers retry anyway. */
  static boolean mayHideCommit(Throwable failure) {
    return !(failure instanceof OutcomeUnknownException
        || failure instanceof UnavailableException
        || failure instanceof DeadlineExceededException
        || failure instanceof OverloadedException);
  }

  /** The result of an append that committed before, if it did. */
  static Optional<CommandResult> committed(AppendLookup found, String log) {
    return found
        .appended()
        .map(appended ->
            appended(
                appended,
                List.of(),
                List.of(),
                appended.versions().keySet().stream().findFirst().map(EventSourceId::of),
                log));
  }

  private static CommandResult appended(
      AppendResult.Appended appended,
      List<NewEvent> events,
      List<Condition> checks,
      Optional<EventSourceId> source,
      String log) {
    return new CommandResult.Appended(
        checks,
        source,
        appended.firstPosition(),
        appended.lastPosition(),
        new AppendDetails(log, appended.versions(), () -> recorded(events, appended)),
        Optional.of(appended.recorded()),
        appended.replayed() || appended.doneBefore());
  }

  private static List<Event> recorded(List<NewEvent> events, AppendResult.Appended appended) {
    Map<String, Long> versions = new HashMap<>(appended.versions());
    events.forEach(event -> versions.merge(event.source(), -1L, Long::sum));
    List<Event> recorded = new ArrayList<>();
    for (NewEvent event : events) {
      recorded.add(
          event.recordedAt(
              appended.firstPosition() + recorded.size(),
              versions.merge(event.source(), 1L, Long::sum),
              appended.recorded()));
    }
    return List.copyOf(recorded);
  }
}
