package io.varve.node.read;

import io.varve.statemachine.LogReader;
import io.varve.statemachine.Logs;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** Tells those who wait for a log's head to move, and no others. Thread-safe. */
final class Tail {
  private final LogReader defaultLog;
  private final Logs logs;
  private final Serial notifier;

  /**
   * By the names of their logs, the default one's being empty. A log that has none has no entry.
   */
  private final Map<String, Set<Runnable>> listeners = new ConcurrentHashMap<>();

  private final Set<Consumer<Optional<Set<String>>>> watchers = ConcurrentHashMap.newKeySet();
  private final AtomicInteger waiting = new AtomicInteger();

  /** The Raft index up to which listeners were told. The notifier's own. */
  private long told;

  Tail(LogReader defaultLog, Logs logs, Executor workers) {
    this.defaultLog = defaultLog;
    this.logs = logs;
    this.notifier =
        new Serial(workers) {
          @Override
          void work() {
            tell();
          }
        };
  }

  /** An entry was applied. Called on the apply thread: does nothing itself, and only if needed. */
  void moved() {
    if (!listeners.isEmpty() || !watchers.isEmpty()) {
      notifier.schedule();
    }
  }

  /**
   * Completes when a position of a log has been applied here. Callers bound the wait; a future that
   * is done for whatever reason is forgotten.
   */
  CompletableFuture<Void> reached(String log, LogReader reader, long position) {
    CompletableFuture<Void> reached = new CompletableFuture<>();
    Runnable look =
        () -> {
          try {
            if (reader.head() >= position) {
              reached.complete(null);
            }
          } catch (RuntimeException e) {
            reached.completeExceptionally(e);
          }
        };
    look.run();
    if (!reached.isDone()) {
      waiting.incrementAndGet();
      Runnable forget = follow(log, look);
      var unused =
          reached.whenComplete(
              (done, failure) -> {
                forget.run();
                waiting.decrementAndGet();
              });
      // It may have come while the listener was not there yet to be told.
      look.run();
    }
    return reached;
  }

  /** How many wait for a position. */
  int waiting() {
    return waiting.get();
  }

  /** Runs a listener whenever a log may have moved or was dropped; returns what ends that. */
  Runnable follow(String log, Runnable listener) {
    listeners.compute(
        log,
        (name, those) -> {
          Set<Runnable> all = those == null ? ConcurrentHashMap.newKeySet() : those;
          all.add(listener);
          return all;
        });
    return () ->
        listeners.computeIfPresent(
            log,
            (name, all) -> {
              all.remove(listener);
              return all.isEmpty() ? null : all;
            });
  }

  /**
   * Tells which logs beside the default one have changed, after every entry; empty = any may have.
   * Returns what ends that.
   */
  Runnable followAll(Consumer<Optional<Set<String>>> watcher) {
    watchers.add(watcher);
    return () -> watchers.remove(watcher);
  }

  private void tell() {
    long applied = defaultLog.appliedIndex();
    Optional<Set<String>> changed = logs.changedAfter(told);
    told = applied;
    tell("");
    changed.orElse(listeners.keySet()).forEach(this::tell);
    watchers.forEach(watcher -> watcher.accept(changed));
  }

  private void tell(String log) {
    listeners.getOrDefault(log, Set.of()).forEach(Runnable::run);
  }
}
