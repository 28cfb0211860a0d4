package io.varve.node.read;

import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.LogReader;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Notifies a log's listeners when its head advances, without waking those of other logs.
 * Thread-safe.
 */
final class HeadNotifier {
  private final LogCatalog logs;
  private final SerialTask notifier;

  /** By log name. Logs without listeners have no entry. */
  private final Map<String, Set<Runnable>> listeners = new ConcurrentHashMap<>();

  private final Set<Consumer<Optional<Set<String>>>> watchers = ConcurrentHashMap.newKeySet();
  private final AtomicInteger waiting = new AtomicInteger();

  /** The Raft index of the last notification. Confined to the notifier. */
  private long notifiedIndex;

  HeadNotifier(LogCatalog logs, Executor workers) {
    this.logs = logs;
    this.notifier =
        new SerialTask(workers) {
          @Override
          void work() {
            notifyListeners();
          }
        };
  }

  /** Called on the apply thread after an entry. Only schedules the notifier, if anyone listens. */
  void moved() {
    if (!listeners.isEmpty() || !watchers.isEmpty()) {
      notifier.schedule();
    }
  }

  /**
   * Completes when a log position is applied locally. Callers set the timeout; completing the
   * future in any way removes its listener.
   */
  CompletableFuture<Void> reached(String log, LogReader reader, long position) {
    CompletableFuture<Void> reached = new CompletableFuture<>();
    Runnable check =
        () -> {
          try {
            if (reader.head() >= position) {
              reached.complete(null);
            }
          } catch (RuntimeException e) {
            reached.completeExceptionally(e);
          }
        };
    check.run();
    if (!reached.isDone()) {
      waiting.incrementAndGet();
      Runnable forget = follow(log, check);
      var _ =
          reached.whenComplete((done, failure) -> {
            forget.run();
            waiting.decrementAndGet();
          });
      // The position may have been applied before the listener was registered.
      check.run();
    }
    return reached;
  }

  /** The number of calls waiting for a position. */
  int waiting() {
    return waiting.get();
  }

  /**
   * Runs a listener whenever a log may have advanced or was dropped. Returns an unregister action.
   */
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
   * Reports the changed logs (empty if unknown) after entries are applied. Returns an unregister
   * action.
   */
  Runnable followAll(Consumer<Optional<Set<String>>> watcher) {
    watchers.add(watcher);
    return () -> watchers.remove(watcher);
  }

  private void notifyListeners() {
    long applied = logs.defaultLog().appliedIndex();
    Optional<Set<String>> changed = logs.changedAfter(notifiedIndex);
    notifiedIndex = applied;
    changed.orElse(listeners.keySet()).forEach(this::notifyListeners);
    watchers.forEach(watcher -> watcher.accept(changed));
  }

  private void notifyListeners(String log) {
    listeners.getOrDefault(log, Set.of()).forEach(Runnable::run);
  }
}
