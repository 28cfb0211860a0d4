package io.varve.node.restore;

import io.varve.node.disk.NodeIdentity;
import io.varve.node.records.MoveRecord;
import io.varve.node.removal.ErasureRecord;
import io.varve.proto.v1.RecordedEvent;
import io.varve.sources.SystemSource;
import java.util.Optional;
import java.util.UUID;

/** The log that a replayed record concerns, and its lineage if the record has that. */
public record RecordSubject(String log, Optional<UUID> lineage) {

  public static Optional<RecordSubject> of(RecordedEvent event) {
    return switch (SystemSource.onRestore(event.getSource())) {
      case ERASE ->
          ErasureRecord.ALL
              .decode(event.getType(), event.getKey(), event.getData())
              .map(record -> new RecordSubject(record.log(), record.lineage()));
      case MOVE ->
          MoveRecord.ALL
              .decode(event.getType(), event.getKey(), event.getData())
              .map(RecordSubject::of);
      case WITHDRAW ->
          Optional.of(new RecordSubject(event.getKey().split(" ", 2)[0], Optional.empty()));
      case REVOKE, NOTHING -> Optional.empty();
    };
  }

  static RecordSubject of(MoveRecord record) {
    return new RecordSubject(
        record.log(),
        Optional.of(record.move().getLineage())
            .filter(id -> !id.isEmpty())
            .map(NodeIdentity::uuid));
  }
}
