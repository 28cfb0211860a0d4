package io.varve.client.internal;

import io.varve.client.Erasures.Report;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.EraseResponse;
import java.util.List;
import java.util.function.Function;

/** Groups the events of an erasure of whole events into atomic requests. */
final class ErasureSteps implements ErasureSink {
  /** Keeps the source names well within the message size limit. */
  private static final int MAX_WHOLE_SOURCES = 1_000;

  private final EraseRequest template;
  private final Function<EraseRequest.Builder, EraseResponse> call;
  private final ErasureTotals totals = new ErasureTotals();
  private final boolean coversExpired;
  private EraseRequest.Builder next;
  private long nextBytes;
  private long found;

  /** Makes a dry run to report a missing right, format level or reason before reading anything. */
  ErasureSteps(EraseRequest template, Function<EraseRequest.Builder, EraseResponse> call) {
    this.template = template;
    this.call = call;
    this.next = template.toBuilder();
    this.coversExpired = call.apply(template.toBuilder().setDryRun(true)).getCoversExpired();
  }

  @Override
  public boolean keepsEvents() {
    return false;
  }

  @Override
  public void check(List<Long> positions) {
    var _ = call.apply(template.toBuilder().setDryRun(true).addAllPositions(positions));
  }

  @Override
  public void add(long position, String source, int bytes) {
    if (next.getPositionsCount() == MAX_POSITIONS || nextBytes + bytes > MAX_BYTES) {
      flush();
    }
    next.addPositions(position);
    nextBytes += bytes;
    totals.addSource(source);
    found++;
  }

  @Override
  public void addWholeSource(String source) {
    totals.coversExpired();
    if (next.addWholeSources(source).getWholeSourcesCount() == MAX_WHOLE_SOURCES) {
      flush();
    }
  }

  @Override
  public void mayMatchExpired() {
    if (totals.mayMatchExpired()) {
      next.setMayMatchExpired(true);
    }
  }

  @Override
  public void flush() {
    if (!next.build().equals(template)) {
      // A retry skips what an earlier attempt erased, so the report comes from a dry run.
      EraseResponse planned = call.apply(next.clone().setDryRun(true));
      next.setMayMatchExpired(next.getMayMatchExpired() || planned.getMayMatchExpired());
      totals.add(
          template.getDryRun() ? planned : call.apply(next).toBuilder().mergeFrom(planned).build());
      next = template.toBuilder();
      nextBytes = 0;
    }
  }

  @Override
  public ErasureTotals totals() {
    return totals;
  }

  /** How many events were added so far. */
  long found() {
    return found;
  }

  Report report() {
    return totals.report(totals.erased(), coversExpired);
  }
}
