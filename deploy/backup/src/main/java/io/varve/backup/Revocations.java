package io.varve.backup;

import io.grpc.Channel;
import io.grpc.StatusException;
import io.varve.client.internal.NodeCalls;
import io.varve.gateway.identity.IdentityRecords;
import io.varve.gateway.identity.ReservedSources;
import io.varve.node.security.AccessToken;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.ReadConsistency;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RecordedEvent;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;

/**
 * The revocations of a log, kept beside its backups: a restore of an earlier state must not let in
 * again who was shut out since.
 *
 * <p>The file {@code revocations/LOG-SHA256} has all of a log's revoking events, as
 * length-delimited {@code RecordedEvent}s. The list only grows, so the longest file is the newest.
 */
public final class Revocations {

  private static final String FOLDER = "revocations";

  private static final Filter REVOKING =
      Filter.newBuilder()
          .addAnyOf(
              FilterItem.newBuilder()
                  .setSource(ReservedSources.IDENTITY)
                  .addTypes(IdentityRecords.CLIENT_REVOKED)
                  .addTypes(IdentityRecords.TOKEN_REVOKED))
          .addAnyOf(
              FilterItem.newBuilder().setSource(AccessToken.SOURCE).addTypes(AccessToken.REVOKED))
          .build();

  private final BackupTarget target;
  private final String prefix;

  /** Those of one log in one target. */
  public Revocations(BackupTarget target, UUID logIdentity) {
    this.target = target;
    this.prefix = FOLDER + "/" + logIdentity + "-";
  }

  /**
   * Copies those that a node has, unless the target has more.
   *
   * @throws io.varve.client.VarveException if the node does not answer
   */
  public void copyFrom(Channel node) throws IOException, InterruptedException {
    ByteArrayOutputStream events = new ByteArrayOutputStream();
    var call =
        LogServiceGrpc.newBlockingV2Stub(node)
            .read(
                ReadRequest.newBuilder()
                    .setFilter(REVOKING)
                    .setConsistency(ReadConsistency.newBuilder().setLocal(true))
                    .build());
    try {
      for (ReadResponse page = call.read(); page != null; page = call.read()) {
        for (RecordedEvent event : page.getEventsList()) {
          event.writeDelimitedTo(events);
        }
      }
    } catch (StatusException e) {
      throw NodeCalls.exception(e);
    }
    byte[] content = events.toByteArray();
    if (content.length > 0) {
      target.write(prefix + Pieces.sha256(content), content);
      target.delete(longestFirst().stream().skip(1).toList());
    }
  }

  /**
   * All that the target has, oldest first.
   *
   * @throws BrokenBackupException if their file is damaged
   */
  public List<RecordedEvent> read() throws IOException {
    List<String> files = longestFirst();
    if (files.isEmpty()) {
      return List.of();
    }
    byte[] content = target.read(files.get(0));
    if (!files.get(0).equals(prefix + Pieces.sha256(content))) {
      throw new BrokenBackupException(
          files.get(0)
              + " is damaged. Delete it, restore, and repeat the revocations that are newer"
              + " than the restored state");
    }
    List<RecordedEvent> events = new ArrayList<>();
    for (InputStream in = new ByteArrayInputStream(content); in.available() > 0; ) {
      events.add(RecordedEvent.parseDelimitedFrom(in));
    }
    return List.copyOf(events);
  }

  private List<String> longestFirst() throws IOException {
    return target.list(FOLDER).stream()
        .filter(item -> item.name().startsWith(prefix))
        .sorted(Comparator.comparingLong(BackupTarget.Item::bytes).reversed())
        .map(BackupTarget.Item::name)
        .toList();
  }
}
