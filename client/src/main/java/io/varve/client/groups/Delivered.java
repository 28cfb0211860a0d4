package io.varve.client.groups;

import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.ConflictException;
import io.varve.client.Delivery;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.Reaction;
import io.varve.client.VarveClient;
import io.varve.client.commands.CommandResult;
import io.varve.client.commands.Commands;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * One event of a delivery, for its handler. Not thread-safe, and of no use once the handler has
 * returned.
 */
public final class Delivered {
  private final VarveClient client;
  private final Delivery delivery;
  private final Event event;
  private final Runnable moreTime;

  /** The identities of the logs in which the handler has reacted. */
  private final List<Optional<UUID>> reactedIn = new ArrayList<>(0);

  Delivered(VarveClient client, Delivery delivery, Event event, Runnable moreTime) {
    this.client = client;
    this.delivery = delivery;
    this.event = event;
    this.moreTime = moreTime;
  }

  /** The event as its log holds it. */
  public Event event() {
    return event;
  }

  /** The delivery that it is part of: its log, its number, which attempt it is. */
  public Delivery delivery() {
    return delivery;
  }

  /** A client of the event's log. */
  public VarveClient client() {
    return client;
  }

  /** Keeps the delivery open for the group's time to answer from now. Does not wait. */
  public void moreTime() {
    moreTime.run();
  }

  /** Appends events to the event's log, as {@link #append(VarveClient, AppendRequest)} does. */
  public AppendResult.Appended append(NewEvent... events) {
    return append(client, AppendRequest.of(List.of(events), List.of()));
  }

  /**
   * Appends in reaction to the event: it lands once, however often the event is delivered.
   *
   * @param log a client of the log to append to
   * @return {@link AppendResult.Appended#doneBefore} if a reaction had landed
   * @throws ConflictException if a condition does not hold; unless it is caught, the event comes
   *     again
   * @throws IllegalStateException if the handler has reacted in that log already: put all events
   *     into one append
   */
  public AppendResult.Appended append(VarveClient log, AppendRequest request) {
    AppendResult.Appended appended = log.append(request.reactingTo(firstReactionIn(log))).orThrow();
    if (!request.events().isEmpty()) {
      reactedIn.add(log.logIdentity());
    }
    return appended;
  }

  /**
   * Executes a command in reaction to the event: its events land once, however often the event is
   * delivered. If a reaction had landed, the result is {@link CommandResult.Appended#replayed},
   * also if the command would reject now.
   *
   * @throws ConflictException after a concurrency violation; unless it is caught, the event comes
   *     again
   * @throws IllegalStateException if the handler has reacted in that log already
   */
  public CommandResult execute(Commands commands, Object command) {
    VarveClient log = commands.client();
    CommandResult result = commands.reactingTo(firstReactionIn(log)).execute(command);
    if (result instanceof CommandResult.ConcurrencyViolation violation) {
      throw new ConflictException(new AppendResult.Conflict(violation.failed()));
    }
    // It may have rejected because of what it appended at an earlier delivery.
    if (result instanceof CommandResult.Rejected
        && append(log, AppendRequest.of(List.of(), List.of())).doneBefore()) {
      result =
          new CommandResult.Appended(
              List.of(), Optional.empty(), 0, 0, Map.of(), Optional.empty(), true);
    }
    if (result instanceof CommandResult.Appended appended
        && (appended.replayed() || appended.lastPosition() > 0)) {
      reactedIn.add(log.logIdentity());
    }
    return result;
  }

  private Reaction firstReactionIn(VarveClient log) {
    if (reactedIn.contains(log.logIdentity())) {
      throw new IllegalStateException(
          "an event has one reaction in each log, and a second would be taken for a repetition: append all its events at once");
    }
    return delivery
        .reactionTo(event)
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "word of expired events has no source, so a reaction to it cannot be made to land once"));
  }
}
