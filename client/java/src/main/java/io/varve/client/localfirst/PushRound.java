package io.varve.client.localfirst;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.Event;
import io.varve.client.internal.json.EventJson;
import io.varve.client.internal.json.Json;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** Pushes queued events in order, one run at a time. Used by one thread. */
final class PushRound implements SyncLoop.Round {

  /** The maximum number of events per request. */
  static final int MAX_EVENTS = 500;

  private final SyncContext sync;
  private final LoopState loop;
  private final PushPacer pace;
  private int limit = MAX_EVENTS;

  /** Whether the token was discarded because the first queued event was denied. */
  private boolean renewedToken;

  PushRound(SyncContext sync, LoopState loop, Duration timeout) {
    this.pace = new PushPacer(timeout);
    this.sync = sync;
    this.loop = loop;
  }

  @Override
  public void perform(long seen) throws GatewayException, InterruptedException {
    PushRun run = sync.read(ledger -> ledger.outbox().nextRun(limit, pace.bytes()));
    if (!run.isEmpty()) {
      push(run);
    } else if (loop.link().state() != GatewayConnectivity.State.UP) {
      sayHello(run);
    } else if (!askForAVerdict()) {
      loop.signal().await(seen);
    }
  }

  private void push(PushRun run) throws GatewayException, InterruptedException {
    long sent = sync.changeDurably(ledger -> ledger.outbox().sending(run));
    ResponseParser.Fields answer;
    try {
      answer = ResponseParser.fields(post(body(run)));
    } catch (GatewayException e) {
      refused(run, e);
      return;
    }
    Map<Long, Long> positions = ResponseParser.positions(answer);
    long through = answer.number("landedThrough");
    for (long number = run.first(); number <= run.last(); number++) {
      if (!positions.containsKey(number) || through < run.last()) {
        throw GatewayException.invalidAnswer(
            "the push response does not confirm sequence number " + number);
      }
    }
    if (!sync.requireSameLog(answer.logIdentity())) {
      return;
    }
    loop.link(GatewayConnectivity.UP);
    renewedToken = false;
    limit = Math.min(MAX_EVENTS, limit * 2);
    long uncompared =
        answer.byName().containsKey("uncomparedThrough") ? answer.number("uncomparedThrough") : 0;
    if (uncompared > sent) {
      // The log has numbers that this file never sent, so the file is an outdated copy.
      sync.change(ledger -> {
        ledger.outbox().partlyCommitted(run, sent + 1, uncompared);
        return true;
      });
      sync.changeBuffer(run, "ORIGIN_DIVERGED", sent);
    } else if (sync.change(ledger -> ledger.outbox().committed(run, through, positions))) {
      sync.changeBuffer(run, "ORIGIN_DIVERGED", run.last());
    }
  }

  private String post(String body) throws GatewayException, InterruptedException {
    int size = body.getBytes(UTF_8).length;
    long start = System.nanoTime();
    try {
      String answer = sync.gateways().post("/v1/push", body, pace.timeout(size));
      pace.answered(size, Duration.ofNanos(System.nanoTime() - start));
      return answer;
    } catch (GatewayException e) {
      if (e.mayBeTooLarge()) {
        pace.unanswered(size, Duration.ofNanos(System.nanoTime() - start));
      }
      throw e;
    }
  }

  private String body(PushRun run) {
    return Json.object(out -> {
      if (run.logIdentity().isPresent()) {
        out.writeStringProperty("logIdentity", run.logIdentity().get().toString());
      }
      out.writeStringProperty("clientId", sync.clientId());
      out.writeStringProperty("bufferId", run.bufferId());
      out.writeArrayPropertyStart("events");
      long number = run.first();
      for (String json : run.events()) {
        out.writeRawValue(element(number, json));
        number++;
      }
      out.writeEndArray();
    });
  }

  private static String element(long number, String json) {
    String start = "{\"clientSeq\":" + number + ",";
    return json.isEmpty() ? start + "\"void\":true}" : start + json.substring(1);
  }

  private void refused(PushRun run, GatewayException e)
      throws GatewayException, InterruptedException {
    switch (e.code()) {
      case "LOG_IDENTITY_MISMATCH" -> sync.changeLog(run.logIdentity());
      case "SEQUENCE_GAP" -> {
        long expected = e.expectedSeq().orElseThrow(() -> e);
        if (expected >= run.first()) {
          throw e; // Not a gap: the response is inconsistent.
        }
        sync.changeBuffer(run, e.code(), expected - 1);
      }
      case "ORIGIN_DIVERGED" -> {
        // Bisect to find the first diverging event; the earlier ones have committed.
        if (run.size() > 1) {
          limit = run.size() / 2;
        } else {
          sync.changeBuffer(run, e.code(), run.first() - 1);
          limit = MAX_EVENTS;
        }
      }
      default -> {
        if (!refusesAnEvent(run, e)) {
          throw e;
        }
        OptionalLong number = e.clientSeq();
        if (number.isEmpty() || !run.contains(number.getAsLong())) {
          number = run.size() == 1 ? OptionalLong.of(run.first()) : OptionalLong.empty();
        }
        if (number.isEmpty()) {
          limit = run.size() / 2;
        } else if (number.getAsLong() > run.first()) {
          // Push the preceding events first, so that the rejected one starts the next run.
          limit = (int) (number.getAsLong() - run.first());
        } else {
          reject(run, e);
        }
        loop.link(GatewayConnectivity.UP);
      }
    }
  }

  /** Marks the first event of a run as rejected, unless a fresh token may get it accepted. */
  private void reject(PushRun run, GatewayException e) throws InterruptedException {
    if (e.code().equals("PERMISSION_DENIED") && !renewedToken) {
      // The gateway's cached grants may be stale; it reads them from the log to issue a token.
      sync.gateways().forgetToken();
      renewedToken = true;
      return;
    }
    renewedToken = false;
    sync.change(ledger -> {
      ledger.outbox().reject(run, e.problem());
      return true;
    });
    limit = MAX_EVENTS;
  }

  /** Whether the error rejects an event, rather than being temporary or about the client. */
  private static boolean refusesAnEvent(PushRun run, GatewayException e) {
    if (e.status() == 413) {
      return true; // May come from a proxy, which sends no error code.
    }
    return switch (e.code()) {
      case "INVALID_ARGUMENT", "PERMISSION_DENIED" ->
          (e.clientSeq().isPresent() && run.contains(e.clientSeq().getAsLong()))
              || e.field().startsWith("events");
      default -> false;
    };
  }

  /** Looks up one verdict that may have been missed; returns false if no lookup is due. */
  private boolean askForAVerdict() throws GatewayException, InterruptedException {
    Optional<IntentTracker.Question> question =
        sync.read(ledger -> ledger.sources().intents().question());
    if (question.isEmpty()) {
      return false;
    }
    String id = question.get().id();
    ResponseParser.Fields answer =
        ResponseParser.fields(
            sync.gateways()
                .get(
                    "/v1/intents/"
                        + question.get().position()
                        + new Gateways.Query().add("id", id).add("clientId", sync.clientId())));
    if (sync.requireSameLog(answer.logIdentity())) {
      boolean decided = answer.truth("decided");
      Optional<Event> verdict =
          Optional.ofNullable(answer.byName().get("verdict"))
              .map(json -> EventJson.readRecorded(json.toString()));
      sync.changeDurably(ledger -> {
        IntentTracker intents = ledger.sources().intents();
        if (answer.byName().containsKey("lost")) {
          intents.lost(id).ifPresent(ledger.outbox()::requeue);
        }
        ledger.sources().together(() -> intents.answered(id, decided, verdict));
        return true;
      });
    }
    return true;
  }

  /** With nothing to push, checks gateway access and the log's last number for this buffer. */
  private void sayHello(PushRun run) throws GatewayException, InterruptedException {
    ResponseParser.Fields origin = sync.origin(run.bufferId());
    if (!sync.requireSameLog(origin.logIdentity())) {
      return;
    }
    loop.link(GatewayConnectivity.UP);
    long through = origin.number("landedThrough");
    boolean another =
        sync.read(ledger ->
            ledger.identity().bufferId().equals(run.bufferId())
                && ledger.outbox().pending() == 0
                && through > ledger.identity().lastNumber());
    if (another) {
      sync.changeBuffer(run, "ORIGIN_DIVERGED", through);
    }
  }
}
