package io.varve.cli.bench.load;

import io.varve.cli.gateway.GatewayCallException;
import io.varve.cli.gateway.GatewayIdentity;
import io.varve.cli.gateway.GatewayResponses;
import io.varve.client.internal.json.Json;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP push benchmark. Each slot is a client with its own buffer and one push in flight, which
 * it retries until it commits. Latency is from request to response. Each follower receives every
 * event on its own stream.
 */
public final class GatewayBench {

  private static final int POOL_BYTES = 1 << 20;

  /** Concurrent token requests or stream openings during set-up. */
  private static final int STARTS_IN_FLIGHT = 32;

  private static final String EVERYTHING = "*";

  private final HttpClient http;
  private final Plan plan;
  private final boolean keys;
  private final byte[] pool;
  private final Meter pushes = new Meter();
  private final Meter deliveries = new Meter();

  /**
   * Benchmark parameters.
   *
   * @param gateway an http or https URL without a path
   * @param inFlight clients, each with one push in flight
   * @param payloadBytes size of each random payload
   * @param eventsPerPush events per push, all to one source
   * @param followers streams that receive every event; 0 or more
   * @param deadline timeout per push
   * @param run a unique id for this run's source names
   */
  public record Plan(
      URI gateway,
      int inFlight,
      int payloadBytes,
      int eventsPerPush,
      int followers,
      Timing timing,
      Duration deadline,
      String run) {}

  private GatewayBench(HttpClient http, Plan plan, byte[] pool) throws InterruptedException {
    this.http = http;
    this.plan = plan;
    this.pool = pool;
    this.keys = new GatewayIdentity(http, plan.gateway(), plan.deadline()).asksForKeys();
  }

  /**
   * Runs the benchmark.
   *
   * @throws GatewayCallException if the gateway is unreachable, or does not let clients register,
   *     append and read
   * @throws InterruptedException if interrupted; in-flight pushes are left to finish
   */
  public static LoadResult run(HttpClient http, Plan plan) throws InterruptedException {
    byte[] pool = new byte[POOL_BYTES + plan.payloadBytes()];
    new Random(1).nextBytes(pool);
    return new GatewayBench(http, plan, pool).measure();
  }

  private LoadResult measure() throws InterruptedException {
    List<StreamFollower> followers = new ArrayList<>();
    List<Pushes> pushers = new ArrayList<>();
    for (int i = 0; i < plan.followers(); i++) {
      followers.add(new StreamFollower(client(), filter(), deliveries));
    }
    for (int i = 0; i < plan.inFlight(); i++) {
      pushers.add(new Pushes(i, client()));
    }
    try {
      together(pushers, Pushes::register);
      together(followers, StreamFollower::start);
      return new Slots(plan.inFlight(), plan.timing(), pushers::get)
          .run(pushes, Optional.of(deliveries));
    } finally {
      followers.forEach(StreamFollower::stop);
    }
  }

  private GatewayClient client() {
    return new GatewayClient(http, plan.gateway(), plan.deadline(), keys);
  }

  private String tag() {
    return "run:" + plan.run();
  }

  private String filter() {
    return "{\"anyOf\":[{\"sourceType\":\"Bench\",\"tags\":[\"" + tag() + "\"]}]}";
  }

  /** Runs an action on all elements in concurrent batches, and throws on the first failure. */
  private static <T> void together(List<T> all, Function<T, CompletableFuture<Void>> each) {
    for (int from = 0; from < all.size(); from += STARTS_IN_FLIGHT) {
      List<CompletableFuture<Void>> under =
          all.subList(from, Math.min(all.size(), from + STARTS_IN_FLIGHT)).stream()
              .map(each)
              .toList();
      for (CompletableFuture<Void> one : under) {
        try {
          one.join();
        } catch (CompletionException e) {
          if (e.getCause() instanceof GatewayCallException refused) {
            throw refused;
          }
          throw GatewayCallException.unavailable(
              "the gateway does not respond: " + GatewayResponses.said(e.getCause()));
        }
      }
    }
  }

  /** One client's pushes. */
  private final class Pushes implements Slots.Work {
    private final GatewayClient client;
    private final int number;
    private int offset;
    private String source = "";

    /** The current push; retried unchanged so that it commits once. */
    private String body = "";

    private long next = 1;

    Pushes(int number, GatewayClient client) {
      this.client = client;
      this.number = number;
      this.offset = number * plan.payloadBytes() % POOL_BYTES;
    }

    /** Authenticates, and picks a source that the client may append to. */
    CompletableFuture<Void> register() {
      return client
          .mayAppend()
          .thenCombine(
              client.mayRead(),
              (append, read) -> {
                if (append.isEmpty()) {
                  throw GatewayCallException.refused(
                      "the gateway does not let new clients append: set 'identity.append' in its"
                          + " configuration");
                }
                if (plan.followers() > 0 && !read.contains(EVERYTHING)) {
                  throw GatewayCallException.refused(
                      "followers receive every client's events, and the gateway lets new clients"
                          + " read only "
                          + read
                          + ": set 'identity.read' in its configuration to '*', or --followers 0");
                }
                String prefix = append.contains(EVERYTHING) ? "" : append.get(0);
                source = prefix + "bench-" + plan.run() + "-" + number;
                return null;
              });
    }

    @Override
    public void issue(Slots.Slot slot) {
      body = body();
      push(slot);
    }

    private void push(Slots.Slot slot) {

      var _ = client.post("/v1/push", body).whenComplete((answer, failure) -> answer(slot, answer));
    }

    /** A null response means that the request failed. */
    private void answer(Slots.Slot slot, @Nullable HttpResponse<String> answer) {
      long last = next + plan.eventsPerPush() - 1;
      if (answer != null && answer.statusCode() == 200 && landedThrough(answer) == last) {
        pushes.succeeded(slot.begunNanos());
        pushes.events(plan.eventsPerPush());
        next = last + 1;
        slot.done();
        return;
      }
      pushes.error();
      slot.failed(() -> {
        if (slot.isStopped()) {
          slot.done();
        } else {
          push(slot);
        }
      });
    }

    private static long landedThrough(HttpResponse<String> answer) {
      try {
        return GatewayResponses.json(answer).path("landedThrough").asLong(0);
      } catch (GatewayCallException e) {
        return 0; // An unparsable response confirms nothing.
      }
    }

    private String body() {
      return Json.object(out -> {
        out.writeStringProperty("clientId", client.clientId());
        out.writeStringProperty("bufferId", "bench");
        out.writeArrayPropertyStart("events");
        for (int i = 0; i < plan.eventsPerPush(); i++) {
          out.writeStartObject();
          out.writeNumberProperty("clientSeq", next + i);
          out.writeStringProperty("source", source);
          out.writeStringProperty("type", "Measured");
          out.writeStringProperty("sourceType", "Bench");
          out.writeArrayPropertyStart("tags");
          out.writeString(tag());
          out.writeEndArray();
          out.writeStringProperty("contentType", "application/octet-stream");
          out.writeStringProperty("dataBase64", payload());
          out.writeEndObject();
        }
        out.writeEndArray();
      });
    }

    private String payload() {
      offset = (offset + plan.payloadBytes()) % POOL_BYTES;
      byte[] bytes = Arrays.copyOfRange(pool, offset, offset + plan.payloadBytes());
      return Base64.getEncoder().encodeToString(bytes);
    }
  }
}
