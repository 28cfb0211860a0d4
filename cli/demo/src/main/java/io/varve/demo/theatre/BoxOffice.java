package io.varve.demo.theatre;

import io.varve.client.Event;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.Effect;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventType;
import io.varve.client.commands.Rejection;
import io.varve.client.intents.IntentHandlers;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.EventWith;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/** Visitors' intents and their handlers. Each seat is a key of the source {@code seats}. */
final class BoxOffice {
  static final String SEATS = "seats";

  /** Tag prefix, followed by the client id, on events that contain a visitor's name. */
  static final String VISITOR_TAG = "visitor:";

  static final int MAX_SEATS = 4;

  static final EventTypes TYPES =
      EventTypes.of(
          SeatWanted.class,
          ReturnWanted.class,
          ErasureWanted.class,
          SeatTaken.class,
          SeatReturned.class,
          VisitorLeft.class);

  @EventType("SeatWanted")
  record SeatWanted(String seat, String name) {}

  @EventType("ReturnWanted")
  record ReturnWanted(String seat) {}

  @EventType("ErasureWanted")
  record ErasureWanted() {}

  sealed interface SeatEvent {}

  @EventType("SeatTaken")
  record SeatTaken(String client, String name) implements SeatEvent {}

  @EventType("SeatReturned")
  record SeatReturned() implements SeatEvent {}

  @EventType("VisitorLeft")
  record VisitorLeft(String client) {}

  /** Omits the seat's holder, because erasing that visitor would not reach this verdict. */
  record AlreadyTaken(String seat) implements Rejection {}

  record TooManySeats(int most) implements Rejection {}

  record NotYours(String seat) implements Rejection {}

  /** Which client has each taken seat. Erased events do not matter: their seats were returned. */
  private static final Aggregate<Map<String, String>> HOLDERS =
      Aggregate.withEvents(SeatEvent.class, Map::<String, String>of, BoxOffice::apply)
          .onErased(holders -> holders)
          .onMissing(holders -> holders);

  private static final EventSourceId HALL = EventSourceId.of(SEATS);

  @Command
  record TakeSeat(SeatWanted wanted, String client) {
    Effect handle(Decision decision) {
      Map<String, String> holders = decision.load(HOLDERS, HALL);
      if (holders.containsKey(wanted.seat())) {
        return Effect.reject(new AlreadyTaken(wanted.seat()));
      }
      if (Collections.frequency(holders.values(), client) >= MAX_SEATS) {
        return Effect.reject(new TooManySeats(MAX_SEATS));
      }
      return Effect.append(
          HALL,
          EventWith.of(new SeatTaken(client, wanted.name()))
              .key(wanted.seat())
              .tags(VISITOR_TAG + client));
    }
  }

  @Command
  record ReturnSeat(String seat, String client) {
    Effect handle(Decision decision) {
      return client.equals(decision.load(HOLDERS, HALL).get(seat))
          ? returned(seat)
          : Effect.reject(new NotYours(seat));
    }
  }

  @Command
  record Leave(String client) {
    Effect handle(Decision decision) {
      return decision.load(HOLDERS, HALL).entrySet().stream()
          .filter(seat -> seat.getValue().equals(client))
          .map(seat -> returned(seat.getKey()))
          .reduce(Effect.none(), Effect::and)
          .and(Effect.append(HALL, new VisitorLeft(client)));
    }
  }

  private BoxOffice() {}

  static IntentHandlers handlers() {
    return IntentHandlers.builder(TYPES)
        .on(SeatWanted.class, (wanted, intent) -> new TakeSeat(wanted, intent.client()))
        .on(ReturnWanted.class, (wanted, intent) -> new ReturnSeat(wanted.seat(), intent.client()))
        .on(ErasureWanted.class, (wanted, intent) -> new Leave(intent.client()))
        .build();
  }

  private static Effect returned(String seat) {
    return Effect.append(HALL, EventWith.of(new SeatReturned()).removing(seat));
  }

  private static Map<String, String> apply(
      Map<String, String> before, SeatEvent data, Event event) {
    Map<String, String> holders = new TreeMap<>(before);
    holders.remove(event.key());
    if (data instanceof SeatTaken taken) {
      holders.put(event.key(), taken.client());
    }
    return Collections.unmodifiableMap(holders);
  }
}
