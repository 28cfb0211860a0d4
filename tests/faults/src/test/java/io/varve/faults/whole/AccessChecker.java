package io.varve.faults.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Share;
import io.varve.testing.Eventually;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** Checks that gateways allow exactly what the current shares do. */
final class AccessChecker {
  /** A read or a push under a prefix. */
  record Request(int gateway, Share.Holder holder, String prefix, boolean writes) {}

  private final int gateways;
  private final Predicate<Request> isAllowed;
  private final Duration withdrawalBound;
  private final Set<Request> allowedBefore = new HashSet<>();

  AccessChecker(int gateways, Predicate<Request> isAllowed, Duration withdrawalBound) {
    this.gateways = gateways;
    this.isAllowed = isAllowed;
    this.withdrawalBound = withdrawalBound;
  }

  /** Checks shares and withdrawals that have been acknowledged. */
  void check(Collection<Share> shares) {
    long deadline = System.nanoTime() + withdrawalBound.toNanos();
    for (Share share : shares) {
      for (boolean writes : List.of(false, true)) {
        for (int gateway = 0; gateway < gateways; gateway++) {
          Request request = new Request(gateway, share.holder(), share.prefix(), writes);
          if (writes ? share.access().mayAppend() : share.access().mayRead()) {
            assertThat(isAllowed.test(request)).as("denied despite a share: %s", request).isTrue();
            allowedBefore.add(request);
          } else {
            if (allowedBefore.remove(request)) {
              Eventually.holds(() -> System.nanoTime() - deadline > 0 || !isAllowed.test(request));
            }
            assertThat(isAllowed.test(request))
                .as("allowed without a share: %s", request)
                .isFalse();
          }
        }
      }
    }
  }
}
