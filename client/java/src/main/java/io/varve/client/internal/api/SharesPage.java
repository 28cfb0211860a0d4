package io.varve.client.internal.api;

import io.varve.client.ListSharesOptions;
import io.varve.client.Share;
import java.util.List;
import java.util.Optional;

/**
 * A page of current shares. One that is not the last may be empty.
 *
 * @param shares those of one holder are adjacent, and sorted by prefix
 * @param head the page has all changes up to this position
 * @param next the options for the next page; empty on the last page
 */
public record SharesPage(List<Share> shares, long head, Optional<ListSharesOptions> next) {
  public SharesPage {
    shares = List.copyOf(shares);
  }
}
