package io.varve.demo.theatre;

import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventType;
import io.varve.client.commands.Key;
import io.varve.client.commands.Rejection;
import io.varve.client.intents.IntentHandlers;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.EventWith;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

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

  @EventType("SeatTaken")
  record SeatTaken(String client, String name) {}

  @EventType("SeatReturned")
  record SeatReturned() {}

  @EventType("VisitorLeft")
  record VisitorLeft(String client) {}

  /** Omits the seat's holder, because erasing that visitor would not reach this verdict. */
  record AlreadyTaken(String seat) implements Rejection {}

  record TooManySeats(int most) implements Rejection {}

  record NotYours(String seat) implements Rejection {}

  @Command
  record TakeSeat(@Key String source, SeatWanted wish, String client) {
    Object handle(Decision decision) {
      Map<String, String> holders = holders(decision);
      if (holders.containsKey(wish.seat())) {
        return new AlreadyTaken(wish.seat());
      }
      if (Collections.frequency(holders.values(), client) >= MAX_SEATS) {
        return new TooManySeats(MAX_SEATS);
      }
      return EventWith.of(new SeatTaken(client, wish.name()))
          .key(wish.seat())
          .tags(VISITOR_TAG + client);
    }
  }

  @Command
  record ReturnSeat(@Key String source, String seat, String client) {
    Object handle(Decision decision) {
      return client.equals(holders(decision).get(seat)) ? returned(seat) : new NotYours(seat);
    }
  }

  @Command
  record Leave(@Key String source, String client) {
    List<Object> handle(Decision decision) {
      List<Object> events = new ArrayList<>();
      holders(decision)
          .forEach(
              (seat, holder) -> {
                if (holder.equals(client)) {
                  events.add(returned(seat));
                }
              });
      events.add(new VisitorLeft(client));
      return events;
    }
  }

  private BoxOffice() {}

  static IntentHandlers handlers() {
    return IntentHandlers.builder(TYPES)
        .on(SeatWanted.class, (wish, intent) -> new TakeSeat(SEATS, wish, intent.client()))
        .on(
            ReturnWanted.class,
            (wish, intent) -> new ReturnSeat(SEATS, wish.seat(), intent.client()))
        .on(ErasureWanted.class, (wish, intent) -> new Leave(SEATS, intent.client()))
        .build();
  }

  private static EventWith returned(String seat) {
    return EventWith.of(new SeatReturned()).removing(seat);
  }

  /** Which client has each taken seat. Erased events do not matter: their seats were returned. */
  private static Map<String, String> holders(Decision decision) {
    return decision
        .includingGone()
        .fold(
            EventSourceId.of(SEATS),
            new HashMap<>(),
            (holders, decoded) -> {
              String seat = decoded.event().key();
              holders.remove(seat);
              decoded.as(SeatTaken.class).ifPresent(taken -> holders.put(seat, taken.client()));
              return holders;
            });
  }
}
