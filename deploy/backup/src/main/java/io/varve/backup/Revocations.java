package io.varve.backup;

import com.google.common.collect.Iterables;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.varve.gateway.identity.IdentityRecords;
import io.varve.node.restore.Restoration;
import io.varve.node.security.AccessToken;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.RecordedEvent;
import io.varve.sources.OwnSource;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The revocations of the logs in a target, kept beside their backups: a restore of an earlier state
 * must not let in again who was shut out since. Erasures and drops count as revocations here.
 */
public final class Revocations {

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

  public Revocations(BackupTarget target) {
    this.target = target;
  }

  /**
   * Checks the revocations of a log and of all that are related to it.
   *
   * @return reads those that a restored state of that log lacks, each once
   * @throws BrokenBackupException if one of their files is damaged
   */
  public Restoration.LaterRecords lackedBy(UUID log) throws IOException {
    Restoration.LaterRecords records = (position, action) -> read(log, position, action);
    records.read(0, event -> {});
    return records;
  }

  private void read(UUID log, long position, Consumer<RecordedEvent> action) throws IOException {
    Lineage lineage = Lineage.read(target);
    List<UUID> related =
        RevocationFiles.logs(target).stream()
            .filter(other -> !other.equals(log) && lineage.related(log, other))
            .toList();
    // Only related logs repeat each other's records.
    Set<HashCode> seen = new HashSet<>();
    Predicate<RecordedEvent> isNew = event -> related.isEmpty() || seen.add(identity(event));
    for (UUID one : Iterables.concat(List.of(log), related)) {
      new RevocationFiles(target, one)
          .read(
              event -> {
                if (isNew.test(event) && (!one.equals(log) || event.getPosition() > position)) {
                  action.accept(event);
                }
              });
    }
  }

  /** What makes two events the same revocation, however often restores have repeated it. */
  private static HashCode identity(RecordedEvent event) {
    return Hashing.sha256()
        .hashBytes(Restoration.repeated(event).toBuilder().clearTags().build().toByteArray());
  }
}
