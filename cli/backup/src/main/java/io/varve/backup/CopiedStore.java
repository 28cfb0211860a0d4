package io.varve.backup;

import io.varve.proto.v1.BeginCopy;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import io.varve.sources.SystemSource;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;

/** A consistent copy of a node's store, valid until closed. Not thread-safe. */
public interface CopiedStore extends AutoCloseable {

  /** Selects the events that a target stores outside its backups: revocations and restores. */
  Filter KEPT_BESIDE =
      Revocations.REVOKING.toBuilder()
          .addAnyOf(FilterItem.newBuilder().setSource(SystemSource.RESTORES.source()))
          .build();

  /** Requests a copy whose {@link #KEPT_BESIDE} events are readable even if it is salvaged. */
  BeginCopy BEGIN =
      BeginCopy.newBuilder().setSalvagedFilter(KEPT_BESIDE).setSalvagedAsFile(true).build();

  /** Receives events one at a time. */
  interface EventSink {
    void accept(RecordedEvent event) throws IOException;
  }

  /** Reads the copy's {@link #KEPT_BESIDE} events, and possibly newer ones, in order. */
  default void readKeptBeside(EventSink sink) throws IOException {
    if (description().getSalvagedFile().getBytes() > 0) {
      try (InputStream in = new BufferedInputStream(open(description().getSalvagedFile()))) {
        for (RecordedEvent event; (event = RecordedEvent.parseDelimitedFrom(in)) != null; ) {
          sink.accept(event);
        }
      }
    }
  }

  /** Returns the copy's metadata and file list. */
  StoreCopy description();

  /** Opens a file. Read it to the end or close it before opening another. */
  InputStream open(StoreFile file) throws IOException;

  /** Releases the copy. */
  @Override
  void close();
}
