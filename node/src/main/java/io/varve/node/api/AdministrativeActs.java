package io.varve.node.api;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Context;
import io.grpc.Status;
import io.varve.node.routing.AppendRouter;
import io.varve.node.routing.AppendSession;
import io.varve.node.routing.Destination;
import io.varve.proto.v1.ActivateRequest;
import io.varve.proto.v1.AddMemberRequest;
import io.varve.proto.v1.AddSchemaRequest;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.CreateGroupRequest;
import io.varve.proto.v1.CreateLogsRequest;
import io.varve.proto.v1.DeleteGroupRequest;
import io.varve.proto.v1.DropLogRequest;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.NoteBackupRequest;
import io.varve.proto.v1.PromoteMemberRequest;
import io.varve.proto.v1.RemoveMemberRequest;
import io.varve.proto.v1.RewindGroupRequest;
import io.varve.proto.v1.SetRuleRequest;
import io.varve.proto.v1.SetSchemaModeRequest;
import io.varve.proto.v1.TransferLeadershipRequest;
import io.varve.sources.OwnSource;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Puts into the log who has administered what. Such events have the metadata {@code {"by":NAME}}.
 */
final class AdministrativeActs implements AppendSession.Sink {
  private static final Logger LOG = LoggerFactory.getLogger(AdministrativeActs.class);
  private static final Set<Class<?>> CHANGES =
      Set.of(
          AddMemberRequest.class,
          RemoveMemberRequest.class,
          PromoteMemberRequest.class,
          TransferLeadershipRequest.class,
          ActivateRequest.class,
          CreateLogsRequest.class,
          DropLogRequest.class,
          CreateGroupRequest.class,
          RewindGroupRequest.class,
          DeleteGroupRequest.class,
          AddSchemaRequest.class,
          SetSchemaModeRequest.class,
          NoteBackupRequest.class);
  private static final int MAX_REQUEST_CHARACTERS = 2_000;
  private static final ObjectMapper JSON = new ObjectMapper();

  private final AppendRouter router;

  AdministrativeActs(AppendRouter router) {
    this.router = router;
  }

  static boolean changesCluster(Object request) {
    return CHANGES.contains(request.getClass())
        || (request instanceof SetRuleRequest rule && !rule.getDryRun());
  }

  /** The same append, with its author on the events that make and revoke tokens. */
  static Append attributed(Append append, String name) {
    Append result = append;
    for (int i = 0; i < append.getEventsCount(); i++) {
      if (append.getEvents(i).getSource().equals(OwnSource.ACCESS.source())) {
        result =
            result.toBuilder()
                .setEvents(i, append.getEvents(i).toBuilder().setMetadata(by(name)))
                .build();
      }
    }
    return result;
  }

  /**
   * Notes a call that has ended. A cluster without a leader cannot, so the node's own log has it
   * too.
   */
  void note(String method, Message request, Status outcome, String name) {
    String data =
        JSON.createObjectNode()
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
            .setSource(OwnSource.ADMINISTRATION.source())
            .setType(method)
            .setContentType("application/json")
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
    return ByteString.copyFromUtf8(JSON.createObjectNode().put("by", name).toString());
  }

  @Override
  public void answer(AppendStreamResponse response, int appendBytes) {
    if (response.hasError()) {
      LOG.warn(
          "An administrative act may be missing in the log: {}", response.getError().getMessage());
    }
  }

  @Override
  public void ended() {}

  @Override
  public void failed() {
    LOG.warn("An administrative act may be missing in the log");
  }
}
