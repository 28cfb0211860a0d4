package io.varve.node.routing;

import io.varve.node.routing.RouteResult.Answered;
import io.varve.node.routing.RouteResult.Effect;
import io.varve.node.routing.RouteResult.Returned;
import io.varve.node.scheduling.Time;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes one caller's appends to the leader and returns the responses in request order.
 *
 * <p>Appends are dispatched on arrival. If one is returned unappended (the leader changed),
 * dispatch pauses until all appends in flight have settled; it and its successors are then resent
 * in order to the new leader.
 *
 * <p>An unknown outcome ends the session: later appends are no longer dispatched. Those already
 * dispatched still get their own outcomes, since they cannot overtake it on the same route.
 *
 * <p>Call {@link #append}, {@link #refuse} and {@link #finish} from one thread at a time, {@link
 * #cancel} from any. Processing is serialized without a lock: the thread that brings an update
 * processes it, or leaves it to a thread that is already processing.
 */
public final class AppendSession implements RouteFactory.Results {

  private static final Logger LOG = LoggerFactory.getLogger(AppendSession.class);

  /**
   * How long a session with other appends outstanding waits for an outcome after its deadline, to
   * avoid ending. Clients give up a stream whose oldest response is 2 s late.
   */
  private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

  /** Receives the responses. Called by one thread at a time; must not block. */
  public interface Sink {
    /**
     * Receives the next append's response.
     *
     * @param appendBytes the append's encoded size; 0 if it was rejected through {@link
     *     AppendSession#refuse}
     */
    void answer(AppendStreamResponse response, int appendBytes);

    /** Sends buffered responses; no other follows immediately. */
    default void flush() {}

    /** Called after the last response: the caller finished, or an outcome is unknown. */
    void ended();

    /** Called on an internal error. Unanswered appends have unknown outcomes. */
    void failed();
  }

  /**
   * Resources shared by a node's sessions.
   *
   * @param tick how often a session checks for deadlines and leader changes
   */
  record Shared(
      RouteFactory routes,
      AppendBudget budget,
      AppendResponses answers,
      Time time,
      DelayedExecutor timer,
      Duration tick) {}

  private final Shared node;
  private final Sink sink;
  private final boolean forwarded;
  private final int window;
  private final Consumer<AppendSession> whenEnded;

  // Written by any thread.
  private final ConcurrentLinkedQueue<Slot> arrivals = new ConcurrentLinkedQueue<>();
  private final AtomicInteger news = new AtomicInteger();
  private volatile boolean finishing;
  private volatile boolean cancelled;
  private volatile boolean ticked;
  private volatile boolean returned;
  private volatile boolean sawUnknown;
  private volatile boolean holdsSeveral;

  // Confined to the caller.
  private boolean gathering;

  // Confined to the thread running step().
  private final ArrayDeque<Slot> slots = new ArrayDeque<>();
  private final ArrayDeque<Slot> toHandOver = new ArrayDeque<>();
  private @Nullable AppendRoute route;
  private boolean pausing;
  private boolean refusing;
  private boolean ticking;
  private boolean ended;

  AppendSession(
      Shared node, Sink sink, boolean forwarded, int window, Consumer<AppendSession> whenEnded) {
    this.node = node;
    this.sink = sink;
    this.forwarded = forwarded;
    this.window = window;
    this.whenEnded = whenEnded;
  }

  /**
   * Submits the caller's next append, which must be valid.
   *
   * @param deadlineNanos the response deadline, on the {@link System#nanoTime()} scale
   */
  public void append(Destination destination, Append append, long deadlineNanos) {
    int bytes = append.getSerializedSize();
    if (node.budget().acquire(bytes)) {
      arrive(new Slot(destination, append, bytes, deadlineNanos));
    } else {
      String message = "this node holds at most " + node.budget().bounds();
      arrive(
          new Slot(
              destination, node.answers().error(ErrorCode.ERROR_CODE_OVERLOADED, message), bytes));
    }
  }

  /** Answers the caller's next append with an error, in request order. */
  public void refuse(Destination destination, Error error) {
    arrive(new Slot(destination, node.answers().error(error), 0));
  }

  /** Dispatches the appends made by {@code calls} together, so that they can share an entry. */
  public void together(Runnable calls) {
    gathering = true;
    try {
      calls.run();
    } finally {
      gathering = false;
      work();
    }
  }

  /** Signals that the caller has finished sending. */
  public void finish() {
    finishing = true;
    work();
  }

  /** Drops undispatched appends and stops responding, because the caller is gone. */
  public void cancel() {
    cancelled = true;
    work();
  }

  /** Takes appends back from the local pipeline, because this node no longer leads. */
  void leadershipLost() {
    returned = true;
    work();
  }

  private void arrive(Slot slot) {
    arrivals.add(slot);
    if (!gathering) {
      work();
    }
  }

  @Override
  public void resultCame(Slot slot, RouteResult result) {
    if (result instanceof Returned && slot.result() != null) {
      return; // It has timed out, and must not be queued again.
    }
    boolean unknown = result instanceof Answered answered && answered.effect() == Effect.UNKNOWN;
    if (unknown) {
      sawUnknown = true;
    }
    slot.setResult(result);
    // Only a timeout leaves the route intact.
    if (result instanceof Returned || (unknown && !slot.expired(node.time().nanoTime()))) {
      returned = true;
    }
    work();
  }

  @Override
  public void decisionsCame() {
    work();
  }

  @Override
  public boolean isOverdue(Slot slot, long nowNanos) {
    return slot.expired(holdsSeveral ? nowNanos - GRACE_NANOS : nowNanos);
  }

  private void tick() {
    ticked = true;
    work();
  }

  private void work() {
    if (news.getAndIncrement() != 0) {
      return;
    }
    int seen = 1;
    do {
      try {
        step();
      } catch (Throwable e) {
        LOG.error("An append session failed and was aborted", e);
        giveUp();
        sink.failed();
      }
      seen = news.addAndGet(-seen);
    } while (seen != 0);
  }

  private void step() {
    boolean last = finishing;
    Slot arrived;
    while ((arrived = arrivals.poll()) != null) {
      if (ended) {
        release(arrived);
      } else {
        slots.add(arrived);
        if (arrived.result() == null) {
          toHandOver.add(arrived);
        }
      }
    }
    if (ended) {
      return;
    }
    if (cancelled) {
      giveUp();
      return;
    }
    holdsSeveral = slots.size() > 1;
    if (ticked) {
      ticked = false;
      ticking = false;
      lookAround();
    }
    if (returned) {
      requeueReturned();
    }
    handOver();
    answerInOrder();
    sink.flush();
    if ((last || sawUnknown) && slots.isEmpty()) {
      end();
    }
    tickWhileNeeded();
  }

  private void handOver() {
    if (sawUnknown) {
      refuseAfterUnknown();
    }
    if (returned || pausing || toHandOver.isEmpty()) {
      return;
    }
    if (refusing) {
      refuseToForwardAgain();
      return;
    }
    if (route != null && slots.size() == toHandOver.size() && !route.leadsToLeader()) {
      closeRoute();
    }
    if (route == null) {
      Optional<AppendRoute> found = node.routes().open(this, forwarded, window);
      if (found.isEmpty()) {
        if (forwarded) {
          refuseToForwardAgain();
        }
        return;
      }
      route = found.get();
    }
    boolean more = !returned;
    // Without capacity, the next response or tick tries again.
    while (more && route.reserve(toHandOver.element())) {
      Slot slot = toHandOver.remove();
      more = !returned && !toHandOver.isEmpty();
      route.send(slot, more);
    }
  }

  /**
   * Rejects queued and all later appends, which could otherwise overtake if this node leads again.
   */
  private void refuseToForwardAgain() {
    refusing = true;
    Slot slot;
    while ((slot = toHandOver.poll()) != null) {
      slot.setResult(node.answers().doesNotLead());
    }
  }

  private void refuseAfterUnknown() {
    Slot slot;
    while ((slot = toHandOver.poll()) != null) {
      slot.setResult(
          node.answers()
              .error(
                  AppendResponses.unavailable("an append before this one has an unknown outcome")));
    }
  }

  /**
   * Handles returned appends. Withdraws or awaits all appends in flight, then queues the returned
   * ones for retry, unless a later one may have committed: a retry would then break the caller's
   * order.
   */
  private void requeueReturned() {
    boolean stillOut = false;
    for (Slot slot : slots) {
      if (slot.isOut()) {
        if (slot.withdraw()) {
          slot.setResult(new Returned(AppendResponses.unavailable("the leader changed")));
        } else if (slot.isOut()) {
          stillOut = true;
        }
      }
    }
    if (stillOut) {
      return;
    }
    boolean overtaken = false;
    for (Iterator<Slot> i = slots.descendingIterator(); i.hasNext(); ) {
      Slot slot = i.next();
      RouteResult result = slot.result();
      if (result instanceof Answered answered) {
        overtaken |= answered.effect() != Effect.NONE;
      } else if (result instanceof Returned back) {
        if (overtaken) {
          slot.setResult(node.answers().error(back.error()));
        } else {
          slot.reset();
        }
      }
    }
    toHandOver.clear();
    for (Slot slot : slots) {
      if (slot.result() == null) {
        toHandOver.add(slot);
      }
    }
    closeRoute();
    returned = false;
    // Wait a tick: the next leader is not known yet.
    pausing = true;
  }

  /** Checks for expired deadlines and a leader change. */
  private void lookAround() {
    pausing = false;
    long now = node.time().nanoTime();
    for (Slot slot : slots) {
      if (slot.result() == null && slot.expired(now)) {
        if (slot.isOutAtAnotherNode() && isOverdue(slot, now)) {
          sawUnknown = true;
          slot.setResult(
              node.answers()
                  .unknown("the deadline passed after the append was forwarded to the leader"));
        } else if (!slot.isOut()) {
          toHandOver.remove(slot);
          slot.setResult(
              node.answers()
                  .error(
                      AppendResponses.unavailable(
                          "no leader was reached within the deadline; nothing was appended")));
        }
      }
    }
    if (route != null && !route.leadsToLeader()) {
      returned = true;
      route.overtaken(slots, now);
    }
  }

  private void answerInOrder() {
    Slot slot;
    while ((slot = slots.peek()) != null && slot.result() instanceof Answered answered) {
      slots.remove();
      release(slot);
      sink.answer(node.answers().ofItsLog(answered.response(), slot.destination()), slot.bytes());
    }
    holdsSeveral = slots.size() > 1;
  }

  private void closeRoute() {
    if (route == null) {
      return;
    }
    if (sawUnknown) {
      // It may still hold appends that timed out.
      route.abandon();
    } else {
      route.finish();
    }
    route = null;
  }

  private void end() {
    ended = true;
    closeRoute();
    whenEnded.accept(this);
    sink.flush();
    sink.ended();
  }

  private void giveUp() {
    ended = true;
    Slot slot;
    while ((slot = slots.poll()) != null) {
      slot.withdraw();
      release(slot);
    }
    toHandOver.clear();
    if (route != null) {
      route.abandon();
      route = null;
    }
    whenEnded.accept(this);
  }

  private void tickWhileNeeded() {
    // The local pipeline enforces the deadlines of the appends it holds.
    if (ended) {
      return;
    }
    boolean needed = !slots.isEmpty() && !(route instanceof LocalRoute && !returned);
    if (needed && !ticking) {
      ticking = true;
      node.timer().after(node.tick(), this::tick);
    }
  }

  private void release(Slot slot) {
    if (slot.held()) {
      node.budget().release(slot.bytes());
    }
  }
}
