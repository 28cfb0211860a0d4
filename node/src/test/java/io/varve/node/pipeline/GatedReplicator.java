package io.varve.node.pipeline;

import io.varve.node.membership.Replicator;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.statemachine.AppendOutcome;
import io.varve.testing.Eventually;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Holds each proposed entry until the test completes it. */
final class GatedReplicator implements Replicator {

  /** A proposed entry. */
  record Entry(Command command, CompletableFuture<List<AppendOutcome>> outcomes) {

    /** Returns the type of each append's first event, which tests use as the append's name. */
    List<String> names() {
      List<String> names = new ArrayList<>();
      for (Append append : command.getAppendBatch().getAppendsList()) {
        names.add(append.getEvents(0).getType());
      }
      return names;
    }

    /** Commits every append, at its 1-based index in the entry. */
    void commit() {
      List<AppendOutcome> committed = new ArrayList<>();
      for (int i = 1; i <= command.getAppendBatch().getAppendsCount(); i++) {
        committed.add(new AppendOutcome.Appended(i, i, List.of(), 0, false));
      }
      outcomes.complete(committed);
    }

    void fail(RuntimeException failure) {
      outcomes.completeExceptionally(failure);
    }
  }

  private final BlockingQueue<Entry> proposed = new LinkedBlockingQueue<>();
  private final AtomicInteger announcements = new AtomicInteger();
  private volatile boolean leads = true;
  volatile long applyNanosPerAppend;

  /** Returns the next proposed entry, or fails the test on timeout. */
  Entry take() throws InterruptedException {
    Entry entry = proposed.poll(Eventually.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    if (entry == null) {
      throw new AssertionError("no entry was handed over");
    }
    return entry;
  }

  /** Returns the number of proposed entries that the test has not taken. */
  int untaken() {
    return proposed.size();
  }

  int announcements() {
    return announcements.get();
  }

  void setLeads(boolean leads) {
    this.leads = leads;
  }

  @Override
  public boolean leads() {
    return leads;
  }

  @Override
  public long applyNanosPerAppend() {
    return applyNanosPerAppend;
  }

  @Override
  public Optional<String> leader() {
    return leads ? Optional.of("self") : Optional.empty();
  }

  @Override
  public CompletableFuture<List<AppendOutcome>> replicate(Command command) {
    Entry entry = new Entry(command, new CompletableFuture<>());
    proposed.add(entry);
    return entry.outcomes();
  }

  @Override
  public CompletableFuture<Void> readBarrier() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public void announceCommit() {
    announcements.incrementAndGet();
  }
}
