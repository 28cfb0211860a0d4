package io.varve.cli.bench.load;

import io.varve.client.Event;
import io.varve.client.SubscribeOptions;
import io.varve.client.Subscription;
import io.varve.client.SubscriptionListener;
import io.varve.client.VarveClient;
import java.util.Optional;

/**
 * The catch-up benchmark: each slot repeatedly subscribes from the first event until it has caught
 * up. Latency covers a whole catch-up. Events are counted on arrival, and out-of-order ones are
 * errors.
 */
public final class SubscribeBench {

  private final VarveClient client;
  private final SubscribeOptions options;
  private final boolean whole;
  private final Meter meter = new Meter();

  private SubscribeBench(VarveClient client, SubscribeOptions options) {
    this.options = options;
    this.whole = options.source().isEmpty() && options.filter().isEmpty();
    this.client = client;
  }

  /** Runs the benchmark with {@code inFlight} concurrent subscriptions. */
  public static LoadResult run(
      VarveClient client, SubscribeOptions options, int inFlight, Timing timing)
      throws InterruptedException {
    SubscribeBench bench = new SubscribeBench(client, options);
    return new Slots(inFlight, timing, number -> bench.new CatchUps())
        .run(bench.meter, Optional.empty());
  }

  /** One slot's subscriptions. */
  private final class CatchUps implements Slots.Work {

    @Override
    public void issue(Slots.Slot slot) {
      CatchUp catchUp = new CatchUp(slot.begunNanos());
      Subscription subscription = client.subscribe(options, catchUp);
      catchUp.end =
          () -> {
            subscription.close();
            slot.done();
          };
      var _ =
          subscription
              .done()
              .whenComplete((nothing, failure) -> {
                if (failure != null) {
                  meter.error();
                  slot.failed(slot::done);
                }
              });
      catchUp.ready();
    }
  }

  /** From the first event to the head. Called by one thread at a time. */
  private final class CatchUp implements SubscriptionListener {
    private final long begun;
    private long position;
    private boolean over;

    /**
     * Guarded by this: catch-up may finish before {@code subscribe} returns the handle to close.
     */
    private boolean caughtUp;

    private boolean known;
    private Runnable end = () -> {};

    CatchUp(long begunNanos) {
      this.begun = begunNanos;
    }

    @Override
    public void onEvent(Event event) {
      if (whole ? event.position() != position + 1 : event.position() <= position) {
        meter.error();
      }
      position = event.position();
      meter.events(1);
    }

    @Override
    public void onCaughtUp(long upTo) {
      if (over) {
        return;
      }
      over = true;
      meter.succeeded(begun);
      boolean now;
      synchronized (this) {
        caughtUp = true;
        now = known;
      }
      if (now) {
        end.run();
      }
    }

    /** Signals that {@code end} has been set. */
    void ready() {
      boolean now;
      synchronized (this) {
        known = true;
        now = caughtUp;
      }
      if (now) {
        end.run();
      }
    }
  }
}
