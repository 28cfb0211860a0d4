package io.varve.node.pipeline;

import com.google.protobuf.UnsafeByteOperations;
import io.varve.node.pipeline.PipelineAnswer.NotAppended;
import io.varve.node.pipeline.PipelineAnswer.Reason;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.sources.LogNames;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Builds the next Raft entry from queued appends, with its timestamp and salt seed. */
final class EntryBuilder {

  private static final NotAppended EXPIRED =
      new NotAppended(
          Reason.DEADLINE_EXCEEDED, "the deadline passed while the append was still queued");

  /** Entries that take much longer to apply would outlast their callers' deadlines. */
  private static final long MAX_APPLY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** A stall of the store is no cost per append, and must not end batching. */
  private static final int MIN_APPENDS = 16;

  private final AppendQueue queue;
  private final AdmissionCheck admission;
  private final DeferredChecks deferred;
  private final PendingRejections rejections;
  private final ErasedRetries erased;
  private final PipelineOptions options;
  private final PipelineMetrics metrics;

  EntryBuilder(
      AppendQueue queue,
      AdmissionCheck admission,
      DeferredChecks deferred,
      PendingRejections rejections,
      ErasedRetries erased,
      PipelineOptions options,
      PipelineMetrics metrics) {
    this.admission = admission;
    this.deferred = deferred;
    this.rejections = rejections;
    this.erased = erased;
    this.queue = queue;
    this.options = options;
    this.metrics = metrics;
  }

  /**
   * The next entry; empty if no queued append is eligible.
   *
   * @param applyNanosPerAppend the expected cost of an append; 0 if unknown
   */
  Optional<InFlightEntry> next(long applyNanosPerAppend) {
    long affordable = Math.max(MIN_APPENDS, MAX_APPLY_NANOS / Math.max(1, applyNanosPerAppend));
    int maxAppends = (int) Math.min(options.maxEntryAppends(), affordable);
    List<PendingAppend> taken = new ArrayList<>(Math.min(queue.size(), maxAppends));
    AppendBatch.Builder batch = AppendBatch.newBuilder();
    long now = options.time().nanoTime();
    long revision = admission.revision();
    erased.refresh();
    long earliestDeadline = 0;
    long bytes = 0;
    PendingAppend append;
    while (taken.size() < maxAppends && (append = queue.peek()) != null) {
      if (!taken.isEmpty() && bytes + append.bytes() > options.maxEntryBytes()) {
        break;
      }
      if (!append.expired(now) && deferred.defer(append, revision)) {
        continue;
      }
      if (!append.expired(now) && append.rejection() != null) {
        rejections.add(append);
        continue;
      }
      queue.remove(append);
      if (append.expired(now)) {
        giveUp(append);
      } else if (append.handOver()) {
        if (taken.isEmpty() || append.deadlineNanos() - earliestDeadline < 0) {
          earliestDeadline = append.deadlineNanos();
        }
        taken.add(append);
        batch.addAppends(erased.redact(append.log(), append.append()));
        bytes += append.bytes() + LogNames.encode(append.log()).length();
      }
    }
    if (taken.isEmpty()) {
      return Optional.empty();
    }
    if (taken.stream().anyMatch(one -> !LogNames.isDefault(one.log()))) {
      taken.forEach(one -> batch.addLogs(LogNames.encode(one.log())));
    }
    return Optional.of(new InFlightEntry(taken, stamp(batch), (int) bytes, now, earliestDeadline));
  }

  private void giveUp(PendingAppend append) {
    if (append.answerQueued(EXPIRED)) {
      metrics.answered(EXPIRED, 0);
    }
  }

  /** Answers every append in the queue whose deadline has passed. */
  void sweep(long nowNanos) {
    Consumer<PendingAppend> expire =
        append -> {
          if (append.expired(nowNanos)) {
            giveUp(append);
          }
        };
    queue.removeIf(append -> {
      expire.accept(append);
      return !append.isQueued();
    });
    deferred.forEach(expire);
    rejections.forEach(expire);
  }

  private Command stamp(AppendBatch.Builder batch) {
    Instant now = options.clock().instant();
    batch
        .setRecordedMicros(now.getEpochSecond() * 1_000_000 + now.getNano() / 1_000)
        .setSaltSeed(UnsafeByteOperations.unsafeWrap(options.saltSeeds().get()));
    return Command.newBuilder().setFormat(format(batch)).setAppendBatch(batch).build();
  }

  /** The format level that the batch needs. Nodes that do not support it halt at this entry. */
  private static int format(AppendBatch.Builder batch) {
    if (batch.getLogsCount() > 0) {
      return Capability.LOGS.level();
    }
    return batch.getAppendsList().stream().anyMatch(Append::hasRecorded)
        ? Capability.RECORDED_TIMES.level()
        : Capability.FIRST_LEVEL;
  }
}
