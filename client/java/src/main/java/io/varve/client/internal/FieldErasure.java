package io.varve.client.internal;

import io.varve.client.ErasedFields;
import io.varve.client.Erasures.FieldReport;
import io.varve.proto.v1.EraseFieldsRequest;
import io.varve.proto.v1.EraseFieldsResponse;
import io.varve.proto.v1.EraseResponse;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/** One erasure of fields. Events that lose the same fields share atomic requests. */
final class FieldErasure {
  private final EraseFieldsRequest template;
  private final Function<EraseFieldsRequest.Builder, EraseFieldsResponse> call;
  private final Map<ErasedFields, Steps> steps = new LinkedHashMap<>();
  private final ErasureTotals totals = new ErasureTotals();
  private final Map<String, Long> dataMatches = new LinkedHashMap<>();
  private final Map<String, Long> metadataMatches = new LinkedHashMap<>();
  private final Map<String, Long> tagMatches = new LinkedHashMap<>();
  private long changed;

  FieldErasure(
      EraseFieldsRequest template, Function<EraseFieldsRequest.Builder, EraseFieldsResponse> call) {
    this.template = template;
    this.call = call;
  }

  /**
   * Returns the steps that erase these fields. The first call for them makes a dry run, to report a
   * missing right, format level or reason, or a malformed pointer.
   */
  ErasureSink of(ErasedFields fields) {
    return steps.computeIfAbsent(fields, Steps::new);
  }

  void flush() {
    steps.values().forEach(Steps::flush);
  }

  /** How many events and timers' records the requests so far have changed. */
  long erased() {
    return totals.erased();
  }

  long changed() {
    return changed;
  }

  FieldReport report() {
    return new FieldReport(
        totals.report(changed, true),
        dataMatches,
        metadataMatches,
        tagMatches,
        totals.erased() - changed);
  }

  private final class Steps implements ErasureSink {
    private final ErasedFields fields;
    private final EraseFieldsRequest request;

    /** The next request's positions, with their sources. */
    private final Map<Long, String> sources = new HashMap<>();

    private long nextBytes;
    private boolean nextMayMatchExpired;

    Steps(ErasedFields fields) {
      this.fields = fields;
      EraseFieldsRequest.Builder builder = template.toBuilder();
      builder
          .getFieldsBuilder()
          .addAllData(fields.data())
          .addAllMetadata(fields.metadata())
          .addAllTagNames(fields.tagNames());
      this.request = builder.build();
      check(List.of());
      addMatches(List.of());
    }

    @Override
    public boolean keepsEvents() {
      return true;
    }

    @Override
    public void check(List<Long> positions) {
      var _ = call.apply(request.toBuilder().setDryRun(true).addAllPositions(positions));
    }

    @Override
    public void add(long position, String source, int bytes) {
      if (sources.size() == MAX_POSITIONS || nextBytes + bytes > MAX_BYTES) {
        flush();
      }
      sources.put(position, source);
      nextBytes += bytes;
    }

    /** No notice can name the fields of expired events. */
    @Override
    public void addWholeSource(String source) {
      mayMatchExpired();
    }

    @Override
    public void mayMatchExpired() {
      nextMayMatchExpired |= totals.mayMatchExpired();
    }

    @Override
    public void flush() {
      if (sources.isEmpty() && !nextMayMatchExpired) {
        return;
      }
      EraseFieldsRequest.Builder next =
          request.toBuilder()
              .addAllPositions(sources.keySet().stream().sorted().toList())
              .setMayMatchExpired(nextMayMatchExpired);
      // A retry skips what an earlier attempt changed, so the report comes from a dry run.
      EraseFieldsResponse planned = call.apply(next.clone().setDryRun(true));
      EraseResponse summary = planned.getSummary();
      next.setMayMatchExpired(nextMayMatchExpired || summary.getMayMatchExpired());
      if (!request.getDryRun() && (summary.getErased() > 0 || next.getMayMatchExpired())) {
        summary = call.apply(next).getSummary().toBuilder().mergeFrom(summary).build();
      }
      totals.add(summary);
      changed += planned.getPositionsCount();
      for (long position : planned.getPositionsList()) {
        totals.addSource(Objects.requireNonNull(sources.get(position)));
      }
      addMatches(planned.getMatchesList());
      sources.clear();
      nextBytes = 0;
      nextMayMatchExpired = false;
    }

    @Override
    public ErasureTotals totals() {
      return totals;
    }

    private void addMatches(List<Long> counts) {
      Iterator<Long> next = counts.iterator();
      addMatches(dataMatches, fields.data(), next);
      addMatches(metadataMatches, fields.metadata(), next);
      addMatches(tagMatches, fields.tagNames(), next);
    }

    private static void addMatches(
        Map<String, Long> matches, List<String> names, Iterator<Long> counts) {
      names.forEach(name -> matches.merge(name, counts.hasNext() ? counts.next() : 0L, Long::sum));
    }
  }
}
