package io.varve.node.api;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Context;
import io.grpc.Status;
import io.varve.node.records.RecordJson;
import io.varve.node.routing.AppendRouter;
import io.varve.node.routing.AppendSession;
import io.varve.node.routing.Destination;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.SystemSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the audit log. Audit events name the caller in the metadata {@code {"by":NAME}}. */
final class AuditLog implements AppendSession.Sink {
  private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);
  private static final int MAX_REQUEST_CHARACTERS = 2_000;

  private final AppendRouter router;

  AuditLog(AppendRouter router) {
    this.router = router;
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
    String data =
        RecordJson.object()
            .put(
                "request",
                Ascii.truncate(
                    TextFormat.printer().emittingSingleLine(true).printToString(request).strip(),
                    MAX_REQUEST_CHARACTERS,
                    "…"))
            .put("outcome", outcome.getCode().name())
            .toString();
    LOG.info("{} called {}: {}", name, method, data);
    NewEvent.Builder event =
        NewEvent.newBuilder()
            .setSource(SystemSource.ADMINISTRATION.source())
            .setType(method)
            .setContentType(RecordJson.CONTENT_TYPE)
            .setData(ByteString.copyFromUtf8(data))
            .setMetadata(by(name));
    // Outside the call's context, whose end would cancel the forwarding.
    Context.ROOT.run(
        () -> {
          AppendSession session = router.open(this, false, 1);
          session.append(
              Destination.DEFAULT,
              Append.newBuilder().addEvents(event).build(),
              CallDeadline.ofCurrentCall());
          session.finish();
        });
  }

  private static ByteString by(String name) {
    return RecordJson.bytes(RecordJson.object().put("by", name));
  }

  @Override
  public void answer(AppendStreamResponse response, int appendBytes) {
    if (response.hasError()) {
      LOG.warn("An audit record may not have been written: {}", response.getError().getMessage());
    }
  }

  @Override
  public void ended() {}

  @Override
  public void failed() {
    LOG.warn("An audit record may not have been written");
  }
}
