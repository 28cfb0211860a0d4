package io.varve.node.read;

import io.varve.node.scheduling.Time;
import io.varve.proto.v1.ReadLatestRequest;
import io.varve.statemachine.KeyedEventPage;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.SourcePage;
import io.varve.statemachine.StoredEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A page of the newest event per key, across the sources with a prefix.
 *
 * @param lastSource where the next page resumes; empty on the last page
 * @param lastKey the last key scanned in that source; empty if the source is finished
 */
record PrefixPage(List<StoredEvent> events, String lastSource, String lastKey) {

  /** Time limit per page, since sources whose keys are all deleted never fill one. */
  private static final long MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  static PrefixPage read(LogReader reader, ReadLatestRequest request, int max) {
    long began = Time.SYSTEM.nanoTime();
    SourcePage listed = reader.sources(request.getSourcePrefix(), request.getAfterSource(), max);
    List<String> sources = new ArrayList<>();
    // The caller is authorized only for the prefix.
    boolean resumes =
        !request.getAfterKey().isEmpty()
            && request.getAfterSource().startsWith(request.getSourcePrefix());
    if (resumes) {
      sources.add(request.getAfterSource());
    }
    listed.sources().forEach(source -> sources.add(source.source()));

    List<StoredEvent> events = new ArrayList<>();
    long bytes = 0;
    for (int i = 0; i < sources.size(); i++) {
      String source = sources.get(i);
      KeyedEventPage page =
          reader.latest(
              source,
              request.getKeyPrefix(),
              resumes && i == 0 ? request.getAfterKey() : "",
              max - events.size(),
              PageReads.PAGE_BYTES - bytes);
      events.addAll(page.events());
      for (StoredEvent event : page.events()) {
        bytes += (long) event.data().size() + event.metadata().size();
      }
      if (page.lastKey().isPresent()) {
        return new PrefixPage(events, source, page.lastKey().get());
      }
      boolean full =
          events.size() == max
              || bytes >= PageReads.PAGE_BYTES
              || Time.SYSTEM.nanoTime() - began > MAX_NANOS;
      if (i == sources.size() - 1 ? listed.more() : full) {
        return new PrefixPage(events, source, "");
      }
    }
    return new PrefixPage(events, "", "");
  }
}
