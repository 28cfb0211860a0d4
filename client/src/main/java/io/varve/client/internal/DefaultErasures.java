package io.varve.client.internal;

import io.varve.client.Erasures;
import io.varve.client.FailedPreconditionException;
import io.varve.client.VarveClient;
import io.varve.client.internal.transport.Convert;
import io.varve.client.internal.transport.LogState;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.EraseResponse;
import io.varve.proto.v1.GetErasureStatusRequest;
import io.varve.proto.v1.GetErasureStatusResponse;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** Turns selections into positions, and has them erased. */
final class DefaultErasures implements Erasures {
  private static final int MOST_AT_A_TIME = 4_096;

  /** Every node reads and hashes what one step erases, and applies nothing else meanwhile. */
  private static final long MOST_BYTES_AT_A_TIME = 128 << 20;

  /** So many names stay well within a message. */
  private static final int SOURCES_AT_A_TIME = 1_000;

  private static final int MOST_ROUNDS = 10;
  private static final int EXAMPLES = 10;

  private final VarveClient client;
  private final LogState log;
  private final WaitingCalls calls;

  DefaultErasures(VarveClient client, LogState log, WaitingCalls calls) {
    this.client = client;
    this.log = log;
    this.calls = calls;
  }

  /** What the steps of one call have come to. */
  private final class Run {
    private final EraseRequest like;
    private final SortedSet<String> sources = new TreeSet<>();
    private long events;
    private long unprovable;

    Run(EraseRequest.Builder like) {
      this.like = like.setLog(log.name()).build();
      // Before anything is read: a missing right, level or reason is told at once.
      step(this.like.toBuilder().setDryRun(true));
    }

    /** Oldest first: after a cut, the newest of a key is still there to lead to the older ones. */
    void take(Doomed doomed) {
      sources.addAll(doomed.sources());
      long[] positions = doomed.positions();
      int atATime =
          (int)
              Math.max(
                  1, Math.min(MOST_AT_A_TIME, MOST_BYTES_AT_A_TIME / (doomed.largestBytes() + 1)));
      for (int from = 0; from < positions.length; from += atATime) {
        step(
            like.toBuilder()
                .addAllPositions(
                    Arrays.stream(positions, from, Math.min(positions.length, from + atATime))
                        .boxed()
                        .toList()));
      }
    }

    void noteWhole(List<String> whole) {
      for (int from = 0; from < whole.size(); from += SOURCES_AT_A_TIME) {
        step(
            like.toBuilder()
                .addAllWholeSources(
                    whole.subList(from, Math.min(whole.size(), from + SOURCES_AT_A_TIME))));
      }
    }

    private void step(EraseRequest.Builder request) {
      EraseResponse answer =
          calls.call(
              ClusterServiceGrpc.getEraseMethod(), request.setLogIdentity(log.identity()).build());
      events += answer.getErased();
      unprovable += answer.getUnprovable();
    }

    Report report() {
      return new Report(
          events, unprovable, sources.size(), sources.stream().limit(EXAMPLES).toList());
    }
  }

  @Override
  public Report preview(Selection selection) {
    Run run = new Run(EraseRequest.newBuilder().setReason("preview").setDryRun(true));
    run.take(Doomed.find(client, selection));
    return run.report();
  }

  @Override
  public Report erase(Selection selection, String reason, String by) {
    Run run = new Run(EraseRequest.newBuilder().setReason(reason).setBy(by));
    if (selection instanceof Selection.Positions) {
      // A wrong position is refused before any is erased.
      Report unused = preview(selection);
    }
    for (int round = 0; round < MOST_ROUNDS; round++) {
      Doomed doomed = Doomed.find(client, selection);
      if (doomed.sources().isEmpty()) {
        run.noteWhole(doomed.wholeSources());
        return run.report();
      }
      run.take(doomed);
    }
    throw new FailedPreconditionException(
        run.events
            + " events are erased, and more go on being appended: stop their writer, and erase again");
  }

  @Override
  public Status status() {
    return status(false);
  }

  @Override
  public Status purge() {
    return status(true);
  }

  private Status status(boolean force) {
    GetErasureStatusResponse status =
        calls.call(
            ClusterServiceGrpc.getGetErasureStatusMethod(),
            GetErasureStatusRequest.newBuilder().setForce(force).build());
    return new Status(
        status.hasNewest() ? Optional.of(Convert.instant(status.getNewest())) : Optional.empty(),
        status.getPendingList().stream()
            .map(one -> new Pending(one.getId(), one.getReachable(), one.getState()))
            .toList(),
        status.getRemovedMembersList(),
        status.getBackedUp());
  }
}
