package io.varve.demo;

import static io.varve.demo.StepFailedException.check;

import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.localfirst.LocalBuffer;
import io.varve.client.localfirst.LocalIntent;
import io.varve.client.localfirst.LocalIntent.State;
import io.varve.demo.theatre.Theatres;
import io.varve.gateway.endpoints.Diagnosis;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** The demo step in which two offline devices request the same seat. */
final class SeatStory {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String THEATRE = Theatres.PREFIX + "rehearsal";
  private static final String SEAT = "C5";

  private SeatStory() {}

  static void play(DemoCluster cluster, VarveClient client, DemoPrinter stage)
      throws InterruptedException {
    stage.step("Two theatre visitors both request seat " + SEAT + " while offline");
    client.logs().create(THEATRE);
    cluster.openTheatres();
    try (LocalBuffer ada = device(cluster, "ada");
        LocalBuffer grace = device(cluster, "grace")) {
      LocalIntent hers = ada.intend(seatRequest("Ada"));
      LocalIntent theOthers = grace.intend(seatRequest("Grace"));
      stage.held("each request is saved on its device's disk as an intent");

      cluster.startGateway(config -> Diagnosis.NONE);
      hers = verdict(ada, hers);
      theOthers = verdict(grace, theOthers);
      boolean adaWon = hers.state() == State.ACCEPTED;
      LocalIntent won = adaWon ? hers : theOthers;
      LocalIntent lost = adaWon ? theOthers : hers;
      check(
          won.state() == State.ACCEPTED && lost.reason().equals("AlreadyTaken"),
          "the verdicts are " + hers + " and " + theOthers);
      String winner = adaWon ? "Ada" : "Grace";
      stage.held("once they are back online, the box office gives the seat to " + winner);
      stage.held(
          "the other request is rejected: " + lost.reason() + " " + lost.details().orElse(""));

      LocalBuffer leaving = adaWon ? ada : grace;
      verdict(
          leaving, leaving.intend(NewEvent.builder("seats", "ErasureWanted").data("{}").build()));
      awaitErased(client.log(THEATRE), won.positions().get(0));
      stage.held(
          winner + " requests erasure: the seat is freed and the name is erased from the log");
    } finally {
      cluster.stopGateway();
    }
  }

  private static LocalBuffer device(DemoCluster cluster, String visitor) {
    return LocalBuffer.builder()
        .gateway(URI.create("http://" + cluster.ports().httpAddress()))
        .log(THEATRE)
        .directory(cluster.device())
        .name(visitor)
        .open();
  }

  private static NewEvent seatRequest(String name) {
    return NewEvent.builder("seats", "SeatWanted")
        .key(SEAT)
        .data("{\"seat\":\"" + SEAT + "\",\"name\":\"" + name + "\"}")
        .build();
  }

  private static LocalIntent verdict(LocalBuffer device, LocalIntent intent) {
    return device.verdict(intent.id()).orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS).join();
  }

  private static void awaitErased(VarveClient theatre, long position) throws InterruptedException {
    long end = System.nanoTime() + LIMIT.toNanos();
    ReadOptions one = ReadOptions.builder().fromPosition(position).limit(1).build();
    while (true) {
      try (EventStream events = theatre.read(one)) {
        if (events.stream().anyMatch(Event::isErased)) {
          return;
        }
      }
      check(System.nanoTime() - end < 0, "the event at position " + position + " is not erased");
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }
}
