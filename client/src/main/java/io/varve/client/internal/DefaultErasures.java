package io.varve.client.internal;

import io.varve.client.Erasures;
import io.varve.client.FailedPreconditionException;
import io.varve.client.VarveClient;
import io.varve.client.internal.transport.Convert;
import io.varve.client.internal.transport.LogState;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.FormerCluster;
import io.varve.proto.v1.GetErasureStatusRequest;
import io.varve.proto.v1.GetErasureStatusResponse;
import java.util.Optional;

/** Resolves selections to positions and erases them. */
final class DefaultErasures implements Erasures {
  private static final int MAX_PASSES = 10;

  private final VarveClient client;
  private final LogState log;
  private final BlockingCalls calls;

  DefaultErasures(VarveClient client, LogState log, BlockingCalls calls) {
    this.client = client;
    this.log = log;
    this.calls = calls;
  }

  @Override
  public Report preview(Selection selection) {
    ErasureSteps steps =
        begin(selection, EraseRequest.newBuilder().setReason("preview").setDryRun(true));
    new ErasureTargets(client, steps).scan(selection);
    return steps.report();
  }

  @Override
  public Report erase(Selection selection, String reason, String by) {
    ErasureSteps steps = begin(selection, EraseRequest.newBuilder().setReason(reason).setBy(by));
    for (int pass = 0; pass < MAX_PASSES; pass++) {
      long before = steps.found();
      new ErasureTargets(client, steps).scan(selection);
      if (steps.found() == before) {
        return steps.report();
      }
    }
    throw new FailedPreconditionException(
        steps.report().events()
            + " events were erased, but more are still being appended: stop the writer and erase"
            + " again");
  }

  private ErasureSteps begin(Selection selection, EraseRequest.Builder template) {
    ErasureSteps steps =
        new ErasureSteps(
            template.setLog(log.name()).setIncludesTimers(true).setIncludesShares(true).build(),
            request ->
                calls.call(
                    ClusterServiceGrpc.getEraseMethod(),
                    request.setLogIdentity(log.identity()).build()));
    if (selection instanceof Selection.Positions given) {
      steps.check(given.positions());
    }
    return steps;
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
    // The request names no log, so a former cluster would answer it too.
    GetErasureStatusResponse status =
        calls
            .ofLog(log.name())
            .call(
                ClusterServiceGrpc.getGetErasureStatusMethod(),
                GetErasureStatusRequest.newBuilder().setForce(force).build());
    return new Status(
        status.hasNewest() ? Optional.of(Convert.instant(status.getNewest())) : Optional.empty(),
        status.getPendingList().stream()
            .map(one -> new Pending(one.getId(), one.getReachable(), one.getState()))
            .toList(),
        status.getRemovedMembersList(),
        status.getBackedUp(),
        status.getMayMatchExpired(),
        status.getFormerClustersList().stream()
            .map(one -> new FormerCluster(one.getLog(), one.getClusterId(), one.getHasCopy()))
            .toList(),
        status.getCopiesList());
  }
}
