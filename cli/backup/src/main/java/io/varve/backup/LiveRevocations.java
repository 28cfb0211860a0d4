package io.varve.backup;

import com.google.protobuf.ByteString;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.internal.transport.Convert;
import io.varve.node.records.RestoreRecords;
import io.varve.node.removal.ErasureRecord;
import io.varve.node.restore.RecordSubject;
import io.varve.node.restore.Restoration;
import io.varve.proto.v1.RecordedEvent;
import io.varve.sources.SystemSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * The records to repeat in a single restored log: the target's {@link Revocations}, then the
 * running cluster's.
 *
 * @param logLineage the restored log's {@linkplain RestoreRecords#lineage lineage}
 */
public record LiveRevocations(
    BackupTarget target, Backup backup, VarveClient cluster, UUID logLineage)
    implements Restoration.LaterRecords {

  @Override
  public void read(long position, Consumer<RecordedEvent> action) throws IOException {
    new Revocations(target).lackedBy(backup).read(position, action);
    UUID running = cluster.head().logIdentity();
    readChanges(
        running.equals(backup.logIdentity()) ? position + 1 : 1,
        sharesHistory(running) ? action : onlyOfCopies(action));
  }

  /** Another cluster may hold copies of the log, but also another log of the same name. */
  private Consumer<RecordedEvent> onlyOfCopies(Consumer<RecordedEvent> action) {
    Set<String> copies = new HashSet<>();
    readChanges(
        1,
        event ->
            RecordSubject.of(event)
                .filter(subject -> subject.lineage().equals(Optional.of(logLineage)))
                .ifPresent(subject -> copies.add(subject.log())));
    return event -> {
      if (RecordSubject.of(event).filter(subject -> copies.contains(subject.log())).isPresent()) {
        action.accept(ErasureRecord.inOtherBranch(event));
      }
    };
  }

  private void readChanges(long from, Consumer<RecordedEvent> action) {
    for (SystemSource source : SystemSource.values()) {
      if (source.onRestore().changesLogs()) {
        read(source, from, action);
      }
    }
  }

  private void read(SystemSource source, long from, Consumer<RecordedEvent> action) {
    try (EventStream events =
        cluster.read(ReadOptions.builder().source(source.source()).fromPosition(from).build())) {
      events.forEach(event -> action.accept(message(event)));
    }
  }

  private boolean sharesHistory(UUID running) throws IOException {
    List<UUID> identities = new ArrayList<>(List.of(running));
    read(
        SystemSource.RESTORES,
        1,
        event ->
            RestoreRecords.restored(event.getType(), event.getData())
                .ifPresent(restore -> identities.add(restore.logIdentity())));
    Lineage lineage = Lineage.read(target);
    return identities.stream().anyMatch(one -> lineage.related(one, backup.logIdentity()));
  }

  private static RecordedEvent message(Event event) {
    return RecordedEvent.newBuilder()
        .setSource(event.source())
        .setType(event.type())
        .setKey(event.key())
        .addAllTags(event.tags())
        .setContentType(event.contentType())
        .setData(ByteString.copyFrom(event.data().toByteArray()))
        .setRecorded(Convert.timestamp(event.recorded()))
        .build();
  }
}
