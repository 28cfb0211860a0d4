package io.varve.backup;

import io.varve.proto.v1.BeginCopy;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import io.varve.sources.OwnSource;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;

/** A consistent copy of a node's store, for as long as it is open. For one thread at a time. */
public interface CopiedStore extends AutoCloseable {

  /** The events that a target keeps beside the backups: revocations and restores. */
  Filter KEPT_BESIDE =
      Revocations.REVOKING.toBuilder()
          .addAnyOf(FilterItem.newBuilder().setSource(OwnSource.RESTORES.source()))
          .build();

  /** Asks for a copy whose {@link #KEPT_BESIDE} events can be read even if it is salvaged. */
  BeginCopy BEGIN =
      BeginCopy.newBuilder().setSalvagedFilter(KEPT_BESIDE).setSalvagedAsFile(true).build();

  /** Receives events one at a time. */
  interface EventSink {
    void accept(RecordedEvent event) throws IOException;
  }

  /** Reads all events of {@link #KEPT_BESIDE} that it has, and perhaps newer ones, in order. */
  default void readKeptBeside(EventSink sink) throws IOException {
    // Nodes before 0.4 send them in the description.
    for (RecordedEvent event : description().getSalvagedEventsList()) {
      sink.accept(event);
    }
    if (description().getSalvagedFile().getBytes() > 0) {
      try (InputStream in = new BufferedInputStream(open(description().getSalvagedFile()))) {
        for (RecordedEvent event; (event = RecordedEvent.parseDelimitedFrom(in)) != null; ) {
          sink.accept(event);
        }
      }
    }
  }

  /** What it is a copy of, and its files. */
  StoreCopy description();

  /** Reads a file from its begin. To be read to its end, or closed, before another is opened. */
  InputStream open(StoreFile file) throws IOException;

  /** Gives the copy up. */
  @Override
  void close();
}
