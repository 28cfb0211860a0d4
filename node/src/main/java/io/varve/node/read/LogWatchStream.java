package io.varve.node.read;

import io.varve.node.wire.Errors;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.ListLogsRequest;
import io.varve.proto.v1.ListLogsResponse;
import io.varve.proto.v1.LogInfo;
import io.varve.proto.v1.WatchLogsResponse;
import io.varve.sources.LogNames;
import io.varve.statemachine.LogReader;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Lists the logs with a prefix, then reports each one that changes. Keeps only the unreported
 * names; if they are too many or unknown, lists all logs again.
 */
final class LogWatchStream extends ServerStream<WatchLogsResponse> {
  private static final int MAX_UNREPORTED = 16_384;
  private static final int MAX_PER_MESSAGE = 1_000;

  private final LogLists lists;
  private final ListLogsRequest firstPage;
  private final List<String> visible;
  private final Set<String> unreported = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean lostTrack = new AtomicBoolean();
  private final AtomicBoolean owesHeartbeat = new AtomicBoolean();

  // Confined to the current worker.
  private Optional<ListLogsRequest> nextPage;

  LogWatchStream(
      Executor workers,
      LogReader defaultLog,
      MessageSink<WatchLogsResponse> sink,
      Runnable whenOver,
      LogLists lists,
      ListLogsRequest firstPage,
      List<String> visible) {
    super(workers, defaultLog, sink, whenOver);
    this.lists = lists;
    this.firstPage = firstPage;
    this.visible = visible;
    this.nextPage = Optional.of(firstPage);
  }

  /** Records which logs an applied entry changed; empty if unknown. */
  void changed(Optional<Set<String>> names) {
    if (names.isEmpty() || unreported.size() > MAX_UNREPORTED) {
      lostTrack.set(true);
    } else {
      names.get().stream().filter(this::isWatched).forEach(unreported::add);
    }
    if (lostTrack.get() || !unreported.isEmpty()) {
      schedule();
    }
  }

  /**
   * Sends a heartbeat if {@code inTouch} confirms contact with the cluster; otherwise fails the
   * stream.
   */
  void sendHeartbeat(CompletableFuture<Void> inTouch) {
    var _ =
        inTouch.whenComplete((done, failure) -> {
          if (failure == null) {
            owesHeartbeat.set(true);
            schedule();
          } else {
            fail(
                Errors.of(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "this node has lost contact with its cluster"));
          }
        });
  }

  private boolean isWatched(String name) {
    return name.startsWith(firstPage.getPrefix())
        && visible.stream()
            .anyMatch(one -> LogNames.isPrefix(one) ? name.startsWith(one) : name.equals(one));
  }

  @Override
  boolean step() {
    if (nextPage.isEmpty() && lostTrack.get()) {
      nextPage = Optional.of(firstPage);
    }
    WatchLogsResponse.Builder message = nextPage.map(this::list).orElseGet(this::changes);
    boolean hasContent =
        message.getLogsCount() + message.getDroppedCount() > 0 || message.getListed();
    if (owesHeartbeat.getAndSet(false) || hasContent) {
      sink().next(message.build());
    }
    return nextPage.isPresent() || !unreported.isEmpty() || lostTrack.get();
  }

  private WatchLogsResponse.Builder list(ListLogsRequest request) {
    if (request.getAfterLog().isEmpty()) {
      lostTrack.set(false);
      unreported.clear();
    }
    ListLogsResponse page = lists.page(request, visible);
    nextPage =
        !page.getMore()
            ? Optional.empty()
            : Optional.of(
                page.getLogsCount() == 0
                    ? request
                    : request.toBuilder()
                        .setAfterLog(page.getLogs(page.getLogsCount() - 1).getName())
                        .build());
    return WatchLogsResponse.newBuilder()
        .setBegins(request.getAfterLog().isEmpty())
        .addAllLogs(page.getLogsList())
        .setListed(!page.getMore());
  }

  private WatchLogsResponse.Builder changes() {
    WatchLogsResponse.Builder message = WatchLogsResponse.newBuilder();
    for (String name : unreported.stream().limit(MAX_PER_MESSAGE).toList()) {
      unreported.remove(name);
      Optional<LogInfo> log = lists.info(name);
      if (log.isPresent()) {
        message.addLogs(log.get());
      } else if (lists.isDropped(name)) {
        message.addDropped(name);
      }
    }
    return message;
  }
}
