package io.varve.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.varve.gateway.identity.IdentityRecords;
import io.varve.node.security.AccessToken;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.RecordedEvent;
import io.varve.sources.OwnSource;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongFunction;

/**
 * The revocations of the logs in a target, kept beside their backups: a restore of an earlier state
 * must not let in again who was shut out since. Erasures and drops count as revocations here.
 *
 * <p>The file {@code revocations/LOG-SHA256} has all of a log's revoking events, as
 * length-delimited {@code RecordedEvent}s. The list only grows, so the longest file is the newest.
 */
public final class Revocations {

  private static final String FOLDER = "revocations";

  static final Filter REVOKING =
      Filter.newBuilder()
          .addAnyOf(
              FilterItem.newBuilder()
                  .setSource(OwnSource.IDENTITY.source())
                  .addTypes(IdentityRecords.CLIENT_REVOKED)
                  .addTypes(IdentityRecords.TOKEN_REVOKED))
          .addAnyOf(
              FilterItem.newBuilder()
                  .setSource(OwnSource.ACCESS.source())
                  .addTypes(AccessToken.REVOKED))
          .addAnyOf(FilterItem.newBuilder().setSource(OwnSource.ERASURES.source()))
          .build();

  private final BackupTarget target;

  /** What makes two events the same revocation, however often restores have repeated it. */
  private record Identity(
      String source, String type, String key, ByteString data, Timestamp first) {
    static Identity of(RecordedEvent event) {
      return new Identity(
          event.getSource(),
          event.getType(),
          event.getKey(),
          event.getData(),
          event.hasOccurred() ? event.getOccurred() : event.getRecorded());
    }
  }

  public Revocations(BackupTarget target) {
    this.target = target;
  }

  /** Keeps the revocations among these events of a log, unless the target has more. */
  void note(UUID log, List<RecordedEvent> events) throws IOException {
    ByteArrayOutputStream revoking = new ByteArrayOutputStream();
    for (RecordedEvent event : events) {
      if (!event.getSource().equals(OwnSource.RESTORES.source())) {
        event.writeDelimitedTo(revoking);
      }
    }
    byte[] content = revoking.toByteArray();
    if (content.length > 0) {
      target.write(prefix(log) + Pieces.sha256(content), content);
      target.delete(longestFirst(log).stream().skip(1).toList());
    }
  }

  /**
   * Reads the revocations of a log and of all that are related to it.
   *
   * @return given the newest position of that log that is restored, those that the restored state
   *     lacks, each once
   * @throws BrokenBackupException if one of their files is damaged
   */
  public LongFunction<List<RecordedEvent>> lackedBy(UUID log) throws IOException {
    List<RecordedEvent> own = read(log);
    List<RecordedEvent> all = new ArrayList<>(own);
    Lineage lineage = Lineage.read(target);
    for (UUID other : logs()) {
      if (!other.equals(log) && lineage.related(log, other)) {
        all.addAll(read(other));
      }
    }
    return position -> {
      Set<Identity> had = new HashSet<>();
      own.stream()
          .filter(event -> event.getPosition() <= position)
          .forEach(event -> had.add(Identity.of(event)));
      return all.stream().filter(event -> had.add(Identity.of(event))).toList();
    };
  }

  private List<UUID> logs() throws IOException {
    return target.list(FOLDER).stream()
        .map(item -> item.name().substring(FOLDER.length() + 1).replaceFirst("-[^-]*$", ""))
        .filter(Ids::isOne)
        .distinct()
        .map(UUID::fromString)
        .toList();
  }

  private static String prefix(UUID log) {
    return FOLDER + "/" + log + "-";
  }

  private List<RecordedEvent> read(UUID log) throws IOException {
    List<String> files = longestFirst(log);
    if (files.isEmpty()) {
      return List.of();
    }
    byte[] content = target.read(files.get(0));
    if (!files.get(0).equals(prefix(log) + Pieces.sha256(content))) {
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

  private List<String> longestFirst(UUID log) throws IOException {
    return target.list(FOLDER).stream()
        .filter(item -> item.name().startsWith(prefix(log)))
        .sorted(Comparator.comparingLong(BackupTarget.Item::bytes).reversed())
        .map(BackupTarget.Item::name)
        .toList();
  }
}
