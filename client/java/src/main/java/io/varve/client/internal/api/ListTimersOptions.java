package io.varve.client.internal.api;

import io.varve.client.internal.text.Names;
import java.time.Instant;
import java.util.Objects;

/**
 * Selects a page of pending timers.
 *
 * @param source only this source's timers; empty = all
 * @param afterDue the due time of the previous page's last timer
 * @param afterPosition that timer's position; 0 for the first page
 * @param pageSize 1 to {@value #MAX_PAGE_SIZE}
 */
public record ListTimersOptions(String source, Instant afterDue, long afterPosition, int pageSize) {
  /** The largest page size. */
  public static final int MAX_PAGE_SIZE = 1_000;

  public ListTimersOptions {
    Names.require(source, "source");
    Objects.requireNonNull(afterDue, "afterDue");
    PageSizes.require(pageSize, MAX_PAGE_SIZE);
  }

  /** Selects the first page of a source's timers; of all if the source is empty. */
  public static ListTimersOptions ofSource(String source) {
    return new ListTimersOptions(source, Instant.EPOCH, 0, MAX_PAGE_SIZE);
  }
}
