package io.varve.client.localfirst;

import io.varve.client.ClientClosedException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The single thread that changes the buffer file and its in-memory state. Uses group commit: tasks
 * queued during one commit share the next, so higher load means fewer fsyncs per event. The thread
 * is never interrupted. Thread-safe.
 */
final class StoreThread {

  /** The maximum number of tasks per commit, which bounds its size. */
  private static final int BATCH = 1_024;

  private final BufferStore store;
  private final Runnable afterCommit;
  private final Consumer<LocalBufferException> onFailure;
  private final Thread thread;
  // Bounded by the submitters: appends up to the buffer's limit, and one task per loop.
  private final LinkedBlockingQueue<Task<?>> tasks = new LinkedBlockingQueue<>();
  private final ReentrantLock submitting = new ReentrantLock();
  private boolean closing;
  private volatile @Nullable LocalBufferException failure;

  StoreThread(
      String name,
      BufferStore store,
      Runnable afterCommit,
      Consumer<LocalBufferException> onFailure) {
    this.store = store;
    this.afterCommit = afterCommit;
    this.onFailure = onFailure;
    this.thread = new Thread(this::run, name);
    thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  /** Whether the caller is this thread, which must not wait for itself. */
  private boolean isCurrent() {
    return Thread.currentThread() == thread;
  }

  /**
   * Runs a task and commits its changes before the future completes.
   *
   * @param durable whether the commit must also be fsynced
   * @param work must change nothing if it throws
   */
  <T> CompletableFuture<T> submit(boolean durable, Supplier<T> work) {
    Task<T> task = new Task<>(durable, work, new CompletableFuture<>());
    submitting.lock();
    try {
      if (closing) {
        task.future.completeExceptionally(new ClientClosedException("the buffer was closed"));
      } else {
        tasks.add(task);
      }
    } finally {
      submitting.unlock();
    }
    return task.future;
  }

  /** Like {@link #submit}, and waits for the result; throws what the work threw. */
  <T> T call(boolean durable, Supplier<T> work) {
    return await(submit(durable, work));
  }

  /** Waits for a submitted task. */
  <T> T await(CompletableFuture<T> future) {
    if (isCurrent()) {
      throw new IllegalStateException(
          "called by a reduce function, which must not append, open or close");
    }
    try {
      // Wait uninterruptibly: the task is committed whether or not the caller waits.
      return future.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw e;
    }
  }

  /** Waits until the submitted tasks have finished and the file is closed. Idempotent. */
  void close() {
    submitting.lock();
    try {
      if (!closing) {
        closing = true;
        tasks.add(new Task<>(false, () -> true, new CompletableFuture<>()));
      }
    } finally {
      submitting.unlock();
    }
    if (!isCurrent()) {
      Threads.join(thread);
    }
  }

  private void run() {
    List<Task<?>> batch = new ArrayList<>();
    try {
      while (!over() || !tasks.isEmpty()) {
        batch.clear();
        batch.add(tasks.take());
        tasks.drainTo(batch, BATCH - 1);
        perform(batch);
      }
    } catch (InterruptedException e) {
      throw new AssertionError("unexpected interrupt", e);
    } finally {
      store.close();
    }
  }

  private boolean over() {
    submitting.lock();
    try {
      return closing;
    } finally {
      submitting.unlock();
    }
  }

  private void perform(List<Task<?>> batch) {
    LocalBufferException broken = failure;
    if (broken == null) {
      boolean durable = false;
      try {
        for (Task<?> task : batch) {
          task.perform();
          durable |= task.durable;
        }
        store.commit(durable);
      } catch (LocalBufferException e) {
        broken = e;
      } catch (RuntimeException e) {
        // An MVStore failure or a bug: the in-memory state may no longer match the file.
        broken = new LocalBufferException("the buffer's file failed: " + e.getMessage(), e);
      }
    }
    if (broken == null) {
      batch.forEach(Task::complete);
      afterCommit.run();
      return;
    }
    LocalBufferException refusal =
        new LocalBufferException(
            broken.getMessage() + ". Close the buffer, fix the problem, and open it again", broken);
    batch.forEach(task -> task.future.completeExceptionally(refusal));
    if (failure == null) {
      failure = broken;
      onFailure.accept(broken);
    }
  }

  private static final class Task<T> {
    private final boolean durable;
    private final Supplier<T> work;
    private final CompletableFuture<T> future;
    private @Nullable T result;
    private @Nullable RefusedException refusal;

    Task(boolean durable, Supplier<T> work, CompletableFuture<T> future) {
      this.durable = durable;
      this.work = work;
      this.future = future;
    }

    void perform() {
      try {
        result = work.get();
      } catch (RefusedException e) {
        refusal = e;
      }
    }

    void complete() {
      if (refusal != null) {
        future.completeExceptionally(refusal.toThrow());
      } else {
        future.complete(result);
      }
    }
  }

  /** Thrown by a task that has changed nothing; fails only that task. */
  static final class RefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final RuntimeException toThrow;

    RefusedException(RuntimeException toThrow) {
      super(toThrow);
      this.toThrow = toThrow;
    }

    RuntimeException toThrow() {
      return toThrow;
    }
  }
}
