package io.varve.cli.text;

import io.varve.client.ClusterDescription.Link;
import io.varve.client.ClusterDescription.Member;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/** What is unusual about a member, for people. */
public final class MemberText {
  /** Heartbeats come twice in an election timeout, which is a second unless it was raised. */
  private static final Duration LONG_SILENCE = Duration.ofSeconds(10);

  private MemberText() {}

  /** How far the leader is with sending it a copy of the store; empty = it sends none. */
  public static Optional<String> refill(Member member) {
    return member
        .link()
        .filter(link -> link.refillBytes() > 0)
        .map(
            link ->
                String.format(
                    Locale.ROOT,
                    "is being refilled: %d%%, %,d of %,d MiB",
                    100 * link.refillSentBytes() / link.refillBytes(),
                    link.refillSentBytes() >> 20,
                    link.refillBytes() >> 20));
  }

  /** That it has not answered the leader for long; empty = it has. */
  public static Optional<String> silence(Member member) {
    return member
        .link()
        .map(Link::silence)
        .filter(silence -> silence.compareTo(LONG_SILENCE) >= 0)
        .map(silence -> "has not answered the leader for " + silence.toSeconds() + " s");
  }
}
