package io.varve.node.api;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Context;
import io.grpc.Status;
import io.varve.node.records.CommandFactory;
import io.varve.node.records.RecordJson;
import io.varve.node.routing.AppendRouter;
import io.varve.node.routing.AppendSession;
import io.varve.node.routing.Destination;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendId;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.SystemSource;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.StoreException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.node.ObjectNode;

/** Writes the audit log. Audit events name the caller in the metadata {@code {"by":NAME}}. */
public final class AuditLog {
  private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);
  private static final int MAX_REQUEST_CHARACTERS = 2_000;

  private static final int MAX_ATTEMPTS = 5;
  private static final long BACKOFF_MILLIS = 50;

  /** A call that ends with one of these may have been carried out all the same. */
  private static final Set<Status.Code> UNCERTAIN =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.INTERNAL);

  private final AppendRouter router;
  private final LongSupplier head;
  private final Set<Write> pending = ConcurrentHashMap.newKeySet();

  /** Creates the writer; {@code head} is the default log's on this node. */
  public AuditLog(AppendRouter router, LongSupplier head) {
    this.router = router;
    this.head = head;
  }

  /** Adds the caller's name to the events that create or revoke tokens. */
  static Append attributed(Append append, String name) {
    Append result = append;
    for (int i = 0; i < append.getEventsCount(); i++) {
      if (append.getEvents(i).getSource().equals(SystemSource.ACCESS.source())) {
        result =
            result.toBuilder()
                .setEvents(i, append.getEvents(i).toBuilder().setMetadata(by(name)))
                .build();
      }
    }
    return result;
  }

  /** Records a completed call. Also logs it locally, because the append fails without a leader. */
  void note(String method, Message request, Status outcome, String name) {
    ObjectNode data =
        RecordJson.object()
            .put(
                "request",
                Ascii.truncate(
                    TextFormat.printer().emittingSingleLine(true).printToString(request).strip(),
                    MAX_REQUEST_CHARACTERS,
                    "…"))
            .put("outcome", outcome.getCode().name());
    if (UNCERTAIN.contains(outcome.getCode())) {
      data.put("mayHaveTakenEffect", true);
    }
    LOG.info("{} called {}: {}", name, method, data);
    NewEvent.Builder event =
        NewEvent.newBuilder()
            .setSource(SystemSource.ADMINISTRATION.source())
            .setType(method)
            .setContentType(RecordJson.CONTENT_TYPE)
            .setData(RecordJson.bytes(data))
            .setMetadata(by(name));
    Write write = new Write(Append.newBuilder().addEvents(event));
    pending.add(write);
    write.send();
  }

  /** Waits until the records of the calls that have ended are written, or the time is up. */
  public void awaitWritten(Duration timeout) {
    CompletableFuture.allOf(
            pending.stream().map(write -> write.done).toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, timeout.toNanos(), TimeUnit.NANOSECONDS)
        .join();
  }

  private static ByteString by(String name) {
    return RecordJson.bytes(RecordJson.object().put("by", name));
  }

  /** One record. Its append id makes it safe to retry across a leader change. */
  private final class Write implements AppendSession.Sink {
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private final AtomicInteger attempts = new AtomicInteger();
    private final Append.Builder append;

    Write(Append.Builder append) {
      this.append = append;
    }

    void send() {
      try {
        if (!append.hasAppendId()) {
          append.setAppendId(
              AppendId.newBuilder()
                  .setId(CommandFactory.seed())
                  .setKnownPosition(head.getAsLong()));
        }
      } catch (LogClosedException | StoreException e) {
        retry(e.toString());
        return;
      }
      // Outside the call's context, whose end would cancel the forwarding.
      Context.ROOT.run(() -> {
        AppendSession session = router.open(this, false, 1);
        session.append(Destination.DEFAULT, append.build(), CallDeadline.ofCurrentCall());
        session.finish();
      });
    }

    @Override
    public void answer(AppendStreamResponse response, int appendBytes) {
      if (response.hasError()) {
        retry(response.getError().getMessage());
      } else {
        finish();
      }
    }

    @Override
    public void ended() {}

    @Override
    public void failed() {
      retry("internal error");
    }

    private void retry(String why) {
      if (attempts.incrementAndGet() < MAX_ATTEMPTS) {
        CompletableFuture.delayedExecutor(BACKOFF_MILLIS << attempts.get(), TimeUnit.MILLISECONDS)
            .execute(this::send);
      } else {
        LOG.warn("An audit record may not have been written: {}", why);
        finish();
      }
    }

    private void finish() {
      pending.remove(this);
      done.complete(null);
    }
  }
}
