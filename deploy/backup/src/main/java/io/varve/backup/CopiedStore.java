package io.varve.backup;

import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import io.varve.sources.OwnSource;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/** A consistent copy of a node's store, for as long as it is open. For one thread at a time. */
public interface CopiedStore extends AutoCloseable {

  /** The events that a target keeps beside the backups: revocations and restores. */
  Filter KEPT_BESIDE =
      Revocations.REVOKING.toBuilder()
          .addAnyOf(FilterItem.newBuilder().setSource(OwnSource.RESTORES.source()))
          .build();

  /** All events of {@link #KEPT_BESIDE} that it has, and perhaps newer ones, in order. */
  default List<RecordedEvent> keptBeside() {
    return description().getSalvagedEventsList();
  }

  /** What it is a copy of, and its files. */
  StoreCopy description();

  /** Reads a file from its begin. To be read to its end, or closed, before another is opened. */
  InputStream open(StoreFile file) throws IOException;

  /** Gives the copy up. */
  @Override
  void close();
}
