package io.varve.client;

import io.varve.client.internal.api.PageSizes;
import java.util.Objects;
import java.util.Optional;

/**
 * Selects a page of current shares.
 *
 * @param holder only this holder's shares; empty = everyone's, which costs a lookup per holder
 * @param under only shares whose prefix begins with this; empty = all
 * @param after an opaque page token; empty for the first page
 * @param pageSize 1 to {@value #MAX_PAGE_SIZE}
 * @param consistency the consistency of each page
 */
public record ListSharesOptions(
    Optional<Share.Holder> holder,
    String under,
    String after,
    int pageSize,
    ReadConsistency consistency) {
  /** The largest page size. */
  public static final int MAX_PAGE_SIZE = 1_000;

  public ListSharesOptions {
    Objects.requireNonNull(holder, "holder");
    Objects.requireNonNull(under, "under");
    Objects.requireNonNull(after, "after");
    Objects.requireNonNull(consistency, "consistency");
    PageSizes.require(pageSize, MAX_PAGE_SIZE);
  }

  /** Selects everyone's shares. Linearizable. */
  public static ListSharesOptions all() {
    return new ListSharesOptions(
        Optional.empty(), "", "", MAX_PAGE_SIZE, ReadConsistency.linearizable());
  }

  /** Selects one holder's shares. Linearizable. */
  public static ListSharesOptions of(Share.Holder holder) {
    return new ListSharesOptions(
        Optional.of(holder), "", "", MAX_PAGE_SIZE, ReadConsistency.linearizable());
  }

  /** Returns a copy for the shares whose prefix begins with this one. */
  public ListSharesOptions under(String prefix) {
    return new ListSharesOptions(holder, prefix, after, pageSize, consistency);
  }
}
