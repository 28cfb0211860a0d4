package io.varve.faults;

import io.varve.client.NewEvent;
import io.varve.client.localfirst.LocalBuffer;
import io.varve.client.localfirst.LocalEvent;
import io.varve.client.localfirst.LocalIntent;
import io.varve.client.localfirst.LocalSource;
import io.varve.faults.VerdictChecker.IntentState;
import io.varve.faults.VerdictChecker.Visitor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * A Java local buffer that requests and returns seats, like {@code visitors.mjs}. It goes offline
 * and reopens at random. One thread writes intents, and another may inspect it afterwards.
 */
final class JavaVisitor implements AutoCloseable {
  private final Supplier<LocalBuffer> opening;
  private final SplittableRandom random;
  private final List<IntentState> written = new ArrayList<>();
  private final List<String> shownAfterRefusal = new CopyOnWriteArrayList<>();
  private Device device;

  private record Device(LocalBuffer buffer, LocalSource<Map<String, LocalEvent>> seats) {}

  JavaVisitor(Supplier<LocalBuffer> opening, SplittableRandom random) {
    this.opening = opening;
    this.random = random;
    this.device = open();
  }

  private Device open() {
    LocalBuffer buffer = opening.get();
    Device opened = new Device(buffer, buffer.source(SeatBookingLoad.SOURCE));
    buffer.onIntents(intents -> checkView(intents, opened));
    checkView(buffer.intents(), opened);
    return opened;
  }

  private void checkView(List<LocalIntent> intents, Device at) {
    List<String> shown =
        at.seats().state().values().stream().map(event -> event.event().id()).toList();
    intents.stream()
        .filter(
            intent -> intent.state() == LocalIntent.State.REFUSED && shown.contains(intent.id()))
        .forEach(intent -> shownAfterRefusal.add(intent.id()));
  }

  void requestSeatsUntil(AtomicBoolean over) {
    while (!over.get()) {
      String seat = "s" + random.nextInt(SeatBookingLoad.SEATS);
      LocalIntent wanted = request("SeatWanted", seat, Optional.empty());
      if (!over.get()) {
        request("ReturnWanted", seat, Optional.of(wanted));
      }
    }
    device.buffer().simulateOffline(false);
  }

  private LocalIntent request(String type, String seat, Optional<LocalIntent> base) {
    if (random.nextInt(20) == 0) {
      device.buffer().close();
      device = open();
    }
    LocalBuffer buffer = device.buffer();
    buffer.simulateOffline(random.nextInt(4) == 0);
    NewEvent request =
        NewEvent.builder(SeatBookingLoad.SOURCE, type)
            .key(seat)
            .data("{\"seat\":\"" + seat + "\"}")
            .build();
    LocalIntent intent =
        base.isPresent() ? buffer.intend(request, base.get()) : buffer.intend(request);
    written.add(new IntentState(intent.id(), base.map(LocalIntent::id).orElse(""), "lost"));
    LockSupport.parkNanos(
        TimeUnit.MILLISECONDS.toNanos(random.nextInt(2 * SeatBookingLoad.PAUSE_MILLIS)));
    checkView(buffer.intents(), device);
    return intent;
  }

  /** Whether it has all its verdicts, and shows the seats up to a position. */
  boolean isSettled(long position) {
    return device.buffer().intents().stream()
            .noneMatch(intent -> intent.state() == LocalIntent.State.PENDING)
        && device.seats().view().position() >= position;
  }

  Visitor report() {
    Map<String, String> states = new HashMap<>();
    for (LocalIntent intent : device.buffer().intents()) {
      states.put(intent.id(), intent.state().name().toLowerCase(Locale.ROOT));
    }
    Map<String, String> seats = new HashMap<>();
    device
        .seats()
        .state()
        .forEach((seat, event) -> seats.put(seat, SeatBookingLoad.clientIn(event.data())));
    return new Visitor(
        device.buffer().clientId(),
        written.stream()
            .map(one ->
                new IntentState(
                    one.id(), one.buildsOn(), states.getOrDefault(one.id(), one.state())))
            .toList(),
        seats,
        shownAfterRefusal);
  }

  @Override
  public void close() {
    device.buffer().close();
  }
}
