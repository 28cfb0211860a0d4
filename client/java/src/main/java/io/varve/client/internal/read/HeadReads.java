package io.varve.client.internal.read;

import io.varve.client.Head;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Coalesces linearizable head reads. At the concurrency limit, callers share the next read. {@link
 * #read} never uses a read that started before the call, which preserves linearizability.
 * Thread-safe.
 */
public final class HeadReads {

  private final Supplier<CompletableFuture<Head>> call;
  private final Consumer<CompletableFuture<Head>> deadline;

  private final int atATime;
  private int underWay;
  private @Nullable CompletableFuture<Head> next;
  private @Nullable CompletableFuture<Head> newest;

  /**
   * Creates the coalescer.
   *
   * @param atATime the maximum number of reads in flight, at least 1
   * @param call performs one read within the client's deadline
   * @param deadline applies a timeout to a caller that waits for the next read
   */
  public HeadReads(
      int atATime,
      Supplier<CompletableFuture<Head>> call,
      Consumer<CompletableFuture<Head>> deadline) {
    this.atATime = atATime;
    this.call = call;
    this.deadline = deadline;
  }

  /** Returns the result of a read that starts after this call. The caller may cancel the future. */
  public CompletableFuture<Head> read() {
    CompletableFuture<Head> shared;
    boolean first;
    synchronized (this) {
      first = underWay < atATime;
      if (first) {
        underWay++;
        shared = new CompletableFuture<>();
        newest = shared;
      } else if (next == null) {
        shared = new CompletableFuture<>();
        next = shared;
      } else {
        shared = next;
      }
    }
    CompletableFuture<Head> own = ownOf(shared);
    if (first) {
      start(shared);
    } else {
      // Not on the shared read, which the first caller's deadline would fail for the later ones.
      deadline.accept(own);
    }
    return own;
  }

  /**
   * Joins a read in flight, which may predate this call, or starts one. The caller may cancel the
   * future.
   */
  public CompletableFuture<Head> join() {
    CompletableFuture<Head> running;
    synchronized (this) {
      running = newest;
    }
    if (running == null || running.isDone()) {
      return read();
    }
    CompletableFuture<Head> own = new CompletableFuture<>();
    CompletableFuture<Head> _ =
        running.whenComplete((head, failure) -> {
          if (failure == null) {
            complete(own, head, null);
          } else {
            // The joined read may have timed out; retry with the caller's own deadline.
            CompletableFuture<Head> unusedToo =
                read().whenComplete((later, reason) -> complete(own, later, reason));
          }
        });
    return own;
  }

  private static CompletableFuture<Head> ownOf(CompletableFuture<Head> shared) {
    CompletableFuture<Head> own = new CompletableFuture<>();
    CompletableFuture<Head> _ =
        shared.whenComplete((head, failure) -> complete(own, head, failure));
    return own;
  }

  private void start(CompletableFuture<Head> shared) {
    CompletableFuture<Head> _ =
        call.get()
            .whenComplete((head, failure) -> {
              CompletableFuture<Head> following;
              synchronized (this) {
                following = next;
                next = null;
                if (following == null) {
                  underWay--;
                } else {
                  newest = following;
                }
              }
              if (following != null) {
                start(following);
              }
              complete(shared, head, failure);
            });
  }

  private static void complete(
      CompletableFuture<Head> future, @Nullable Head head, @Nullable Throwable failure) {
    if (failure != null) {
      future.completeExceptionally(failure);
    } else if (head != null) {
      future.complete(head);
    }
  }
}
