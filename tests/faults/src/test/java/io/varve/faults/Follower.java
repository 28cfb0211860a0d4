package io.varve.faults;

import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.proto.v1.SubscribeResponse;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A subscription to {@link DeviceLoad}'s events that never retries, so any termination is a
 * failure. It requests one message at a time, validates it on arrival, and keeps only a {@link
 * Tally}. It can be paused.
 */
final class Follower implements ClientResponseObserver<SubscribeRequest, SubscribeResponse> {

  /**
   * A summary of received or expected events.
   *
   * @param count the number of events
   * @param last the last event's position; 0 if there is none
   * @param digest an order-sensitive hash of the positions and versions
   */
  record Tally(long count, long last, long digest) {
    static final Tally NOTHING = new Tally(0, 0, 0);

    Tally and(long position, long version) {
      return new Tally(count + 1, position, (digest * 31 + position) * 31 + version);
    }
  }

  private final Selected selected;
  private final long[] versions = new long[DeviceLoad.DEVICES];
  private Tally tally = Tally.NOTHING; // this and all below are guarded by this
  private long passed; // everything up to here was delivered
  private int caughtUp;
  private boolean paused;
  private boolean requestDeferred;
  private boolean cancelled;
  private @Nullable Throwable failure;
  private @Nullable ClientCallStreamObserver<SubscribeRequest> call;

  Follower(Selected selected) {
    this.selected = selected;
    Arrays.fill(versions, selected.fromHead() ? -1 : 0); // -1 = any
  }

  Selected selected() {
    return selected;
  }

  Follower start(ManagedChannel channel) {
    LogServiceGrpc.newStub(channel).subscribe(selected.request(), this);
    return this;
  }

  synchronized Tally tally() {
    return tally;
  }

  /** Returns whether a caught-up message has arrived. */
  synchronized boolean hasCaughtUp() {
    return caughtUp > 0;
  }

  synchronized Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  /** Stops requesting messages. An outstanding request is still served. */
  synchronized void pause() {
    paused = true;
  }

  synchronized void resume() {
    paused = false;
    if (requestDeferred && call != null) {
      requestDeferred = false;
      call.request(1);
    }
  }

  /** Returns whether it is paused with no outstanding request. */
  synchronized boolean stalled() {
    return paused && requestDeferred;
  }

  synchronized void cancel() {
    cancelled = true;
    if (call != null) {
      call.cancel("the test is over", null);
    }
  }

  @Override
  public synchronized void beforeStart(ClientCallStreamObserver<SubscribeRequest> stream) {
    call = stream;
    stream.disableAutoRequestWithInitial(1);
  }

  @Override
  public synchronized void onNext(SubscribeResponse response) {
    if (failure != null) {
      return;
    }
    try {
      take(response);
    } catch (AssertionError e) {
      failure = e;
      return;
    }
    if (paused) {
      requestDeferred = true;
    } else if (call != null) {
      call.request(1);
    }
  }

  private void take(SubscribeResponse response) {
    switch (response.getNoticeCase()) {
      case BATCH -> response.getBatch().getEventsList().forEach(this::take);
      case CAUGHT_UP -> {
        caughtUp++;
        pass(response.getCaughtUp().getPosition());
      }
      case CHECKPOINT -> pass(response.getCheckpoint().getPosition());
      case NOTICE_NOT_SET -> throw new AssertionError(selected + ": a notice of nothing");
    }
  }

  private void take(RecordedEvent event) {
    long position = event.getPosition();
    if (position <= passed) {
      throw violation(event, "comes after " + passed + " was passed");
    }
    boolean anyStart = passed == 0 && selected.fromHead();
    if (selected.kind() == Selected.Kind.LOG && position != passed + 1 && !anyStart) {
      throw violation(event, "leaves a gap after " + passed);
    }
    int device = DeviceLoad.device(event.getSource());
    if (!selected.selects(device)) {
      throw violation(event, "was not asked for");
    }
    long before = versions[device];
    if (before >= 0 && event.getVersion() != before + 1) {
      throw violation(event, "follows version " + before);
    }
    versions[device] = event.getVersion();
    tally = tally.and(position, event.getVersion());
    passed = position;
  }

  private AssertionError violation(RecordedEvent event, String how) {
    return new AssertionError(
        "%s: version %d of %s at position %d %s"
            .formatted(selected, event.getVersion(), event.getSource(), event.getPosition(), how));
  }

  private void pass(long position) {
    if (position < passed) {
      throw new AssertionError(selected + ": told of " + position + " after " + passed);
    }
    passed = position;
  }

  @Override
  public synchronized void onError(Throwable thrown) {
    if (!cancelled && failure == null) {
      failure = thrown;
    }
  }

  @Override
  public synchronized void onCompleted() {
    if (failure == null) {
      failure = new AssertionError(selected + ": a subscription ended");
    }
  }
}
