package io.varve.client.internal;

import io.varve.client.ErasedFields;
import io.varve.client.Erasures;
import io.varve.client.FailedPreconditionException;
import io.varve.client.MarkedTypes;
import io.varve.client.VarveClient;
import io.varve.client.internal.transport.Convert;
import io.varve.client.internal.transport.LogState;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.EraseFieldsRequest;
import io.varve.proto.v1.EraseFieldsResponse;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.FormerCluster;
import io.varve.proto.v1.GetErasureStatusRequest;
import io.varve.proto.v1.GetErasureStatusResponse;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Resolves selections to positions and erases them. */
final class DefaultErasures implements Erasures {
  private static final int MAX_PASSES = 10;

  private final VarveClient client;
  private final LogState log;
  private final BlockingCalls calls;
  private final long upToPosition;

  DefaultErasures(VarveClient client, LogState log, BlockingCalls calls) {
    this(client, log, calls, Long.MAX_VALUE);
  }

  private DefaultErasures(
      VarveClient client, LogState log, BlockingCalls calls, long upToPosition) {
    this.client = client;
    this.log = log;
    this.calls = calls;
    this.upToPosition = upToPosition;
  }

  @Override
  public Erasures upToPosition(long position) {
    if (position < 0) {
      throw new IllegalArgumentException("position must not be negative: " + position);
    }
    return new DefaultErasures(client, log, calls, Math.min(upToPosition, position));
  }

  @Override
  public Report preview(Selection selection) {
    ErasureSteps steps =
        begin(selection, EraseRequest.newBuilder().setReason("preview").setDryRun(true));
    new ErasureTargets(client, steps, upToPosition).scan(selection);
    return steps.report();
  }

  @Override
  public Report erase(Selection selection, String reason, String by) {
    ErasureSteps steps = begin(selection, EraseRequest.newBuilder().setReason(reason).setBy(by));
    repeat(() -> new ErasureTargets(client, steps, upToPosition).scan(selection), steps::found);
    return steps.report();
  }

  @Override
  public FieldReport previewFields(Selection selection, ErasedFields fields) {
    FieldErasure erasure = fieldPreview();
    ErasureSink steps = erasure.of(fields);
    checkPositions(selection, steps);
    new ErasureTargets(client, steps, upToPosition).scan(selection);
    return erasure.report();
  }

  @Override
  public FieldReport eraseFields(
      Selection selection, ErasedFields fields, String reason, String by) {
    FieldErasure erasure =
        fieldErasure(EraseFieldsRequest.newBuilder().setReason(reason).setBy(by));
    ErasureSink steps = erasure.of(fields);
    checkPositions(selection, steps);
    repeat(() -> new ErasureTargets(client, steps, upToPosition).scan(selection), erasure::erased);
    return erasure.report();
  }

  @Override
  public FieldReport previewFields(
      MarkedTypes types, Collection<String> subjects, Consumer<Progress> onProgress) {
    FieldErasure erasure = fieldPreview();
    new SubjectTargets(client, types.personalFields(), subjects, upToPosition, erasure, onProgress)
        .scan();
    return erasure.report();
  }

  @Override
  public FieldReport eraseFields(
      MarkedTypes types,
      Collection<String> subjects,
      String reason,
      String by,
      Consumer<Progress> onProgress) {
    FieldErasure erasure =
        fieldErasure(EraseFieldsRequest.newBuilder().setReason(reason).setBy(by));
    SubjectTargets targets =
        new SubjectTargets(
            client, types.personalFields(), subjects, upToPosition, erasure, onProgress);
    repeat(targets::scan, erasure::erased);
    return erasure.report();
  }

  /** Makes passes until one adds nothing to the count of events. */
  private static void repeat(Runnable pass, LongSupplier events) {
    for (int i = 0; i < MAX_PASSES; i++) {
      long before = events.getAsLong();
      pass.run();
      if (events.getAsLong() == before) {
        return;
      }
    }
    throw new FailedPreconditionException(
        events.getAsLong()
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
    checkPositions(selection, steps);
    return steps;
  }

  private FieldErasure fieldPreview() {
    return fieldErasure(EraseFieldsRequest.newBuilder().setReason("preview").setDryRun(true));
  }

  private FieldErasure fieldErasure(EraseFieldsRequest.Builder template) {
    return new FieldErasure(template.setLog(log.name()).build(), this::call);
  }

  private EraseFieldsResponse call(EraseFieldsRequest.Builder request) {
    return calls.call(
        ClusterServiceGrpc.getEraseFieldsMethod(), request.setLogIdentity(log.identity()).build());
  }

  /** Validates all given positions before any is erased. */
  private static void checkPositions(Selection selection, ErasureSink steps) {
    if (selection instanceof Selection.Positions given) {
      List<Long> all = given.positions();
      for (int from = 0; from < all.size(); from += ErasureSink.MAX_POSITIONS) {
        steps.check(all.subList(from, Math.min(all.size(), from + ErasureSink.MAX_POSITIONS)));
      }
    }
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
