package io.varve.client.internal.projections.selection;

import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.sources.ShareRecords;
import io.varve.sources.SystemSource;
import io.varve.sources.TimerRecords;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/** The system sources whose events, stubs and notices a projection receives only on request. */
public enum Bookkeeping {
  TIMERS(SystemSource.TIMERS),
  SHARES(SystemSource.SHARES),
  WITHDRAWALS(SystemSource.WITHDRAWALS),
  INDEXES(SystemSource.INDEXES);

  private static final List<Bookkeeping> ALL = List.of(values());

  private final String prefix;

  Bookkeeping(SystemSource sources) {
    this.prefix = sources.source();
  }

  /** Whether a source holds such records, and the filter names neither it nor their types. */
  public static boolean isUnrequested(String source, Filter filter) {
    return SystemSource.isReserved(source)
        && ALL.stream().anyMatch(kind -> source.startsWith(kind.prefix) && !kind.hasTypeIn(filter))
        && Stream.concat(
                filter.sourcePrefixes().stream(), filter.anyOf().stream().map(FilterItem::source))
            .noneMatch(name -> SystemSource.isReserved(name) && source.startsWith(name));
  }

  private boolean hasTypeIn(Filter filter) {
    List<String> types =
        switch (this) {
          case TIMERS -> TimerRecords.TYPES;
          case SHARES -> List.of(ShareRecords.SET, ShareRecords.WITHDRAWN);
          case WITHDRAWALS -> List.of();
          case INDEXES -> List.of(SystemSource.INDEX_DROPPED);
        };
    return filter.anyOf().stream().anyMatch(item -> !Collections.disjoint(item.types(), types));
  }
}
