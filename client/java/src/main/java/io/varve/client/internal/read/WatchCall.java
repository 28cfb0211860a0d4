package io.varve.client.internal.read;

import io.varve.client.ClientClosedException;
import io.varve.client.InternalException;
import io.varve.client.LogDescription;
import io.varve.client.LogWatch;
import io.varve.client.RetryPolicy;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.Convert;
import io.varve.client.internal.transport.LogState;
import io.varve.client.internal.transport.Nodes;
import io.varve.client.internal.transport.TaskThread;
import io.varve.proto.v1.LogInfo;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.WatchLogsRequest;
import io.varve.proto.v1.WatchLogsResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Watches the logs with a prefix. A resumed stream relists them; only changes are reported. */
public final class WatchCall extends ResumableStream<WatchLogsRequest, WatchLogsResponse>
    implements LogWatch {
  /** Nodes send a heartbeat every 5 s. */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(15);

  private final String prefix;
  private final TaskThread thread;
  private final OpenReads open;

  // Guarded by this.
  private final Map<String, LogDescription> known = new HashMap<>();
  private final Set<String> notListedYet = new HashSet<>();
  private final Map<String, LogDescription> moved = new LinkedHashMap<>();
  private final List<String> dropped = new ArrayList<>();
  private boolean responded;
  private @Nullable VarveException end;

  private WatchCall(
      Nodes nodes, TaskThread thread, RetryPolicy policy, OpenReads open, String prefix) {
    super(
        nodes,
        new LogState("", Optional.empty()),
        thread,
        policy,
        LogServiceGrpc.getWatchLogsMethod());
    this.prefix = prefix;
    this.thread = thread;
    this.open = open;
  }

  /** Starts a watch, which also ends when the client closes. */
  public static LogWatch begin(
      Nodes nodes, TaskThread thread, RetryPolicy policy, OpenReads open, String prefix) {
    open.requireClientOpen();
    WatchCall call =
        new WatchCall(nodes, thread, policy, open, Objects.requireNonNull(prefix, "prefix"));
    open.add(call);
    call.start();
    thread.schedule(call::checkSilence, SILENCE_NANOS);
    return call;
  }

  private synchronized void checkSilence() {
    if (!isOver()) {
      if (!responded) {
        restart("silent");
      }
      responded = false;
      thread.schedule(this::checkSilence, SILENCE_NANOS);
    }
  }

  @Override
  public synchronized Changes next() throws InterruptedException {
    while (end == null && moved.isEmpty() && dropped.isEmpty()) {
      wait();
    }
    if (end != null) {
      throw end;
    }
    Changes changes = new Changes(List.copyOf(moved.values()), dropped);
    moved.clear();
    dropped.clear();
    return changes;
  }

  @Override
  public void close() {
    cancel();
    failed(new ClientClosedException("the watch of logs is closed"));
  }

  @Override
  WatchLogsRequest request() {
    return WatchLogsRequest.newBuilder().setPrefix(prefix).build();
  }

  @Override
  synchronized boolean accept(WatchLogsResponse response) {
    responded = true;
    if (response.getBegins()) {
      notListedYet.addAll(known.keySet());
    }
    for (LogInfo info : response.getLogsList()) {
      LogDescription log = Convert.description(info);
      notListedYet.remove(log.name());
      LogDescription before = known.put(log.name(), log);
      if (before == null
          || before.head() != log.head()
          || !before.movedTo().equals(log.movedTo())
          || !before.identity().equals(log.identity())) {
        moved.put(log.name(), log);
      }
    }
    response.getDroppedList().forEach(this::gone);
    if (response.getListed()) {
      notListedYet.forEach(this::gone);
      notListedYet.clear();
    }
    notifyAll();
    return false;
  }

  private void gone(String name) {
    moved.remove(name);
    if (known.remove(name) != null) {
      dropped.add(name);
    }
  }

  @Override
  long resumePosition() {
    return 0;
  }

  @Override
  boolean complete() {
    return false;
  }

  @Override
  boolean endless() {
    return true;
  }

  @Override
  void ended() {
    close();
  }

  @Override
  synchronized void failed(Throwable error) {
    if (end == null) {
      end =
          error instanceof VarveException typed
              ? typed
              : new InternalException("the watch of logs failed", error);
    }
    open.remove(this);
    notifyAll();
  }
}
