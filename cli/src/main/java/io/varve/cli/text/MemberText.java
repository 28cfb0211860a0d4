package io.varve.cli.text;

import io.varve.client.ClusterDescription.Link;
import io.varve.client.ClusterDescription.Member;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/** Describes a member's abnormal states. */
public final class MemberText {
  /** Many heartbeats: two are sent per election timeout, which defaults to one second. */
  private static final Duration LONG_SILENCE = Duration.ofSeconds(10);

  private MemberText() {}

  /** Describes the progress of a snapshot transfer to the member, if there is one. */
  public static Optional<String> refill(Member member) {
    return member
        .link()
        .filter(link -> link.refillBytes() > 0)
        .map(link ->
            String.format(
                Locale.ROOT,
                "is being refilled: %d%%, %,d of %,d MiB",
                100 * link.refillSentBytes() / link.refillBytes(),
                link.refillSentBytes() >> 20,
                link.refillBytes() >> 20));
  }

  /** Returns a warning if the member has not responded to the leader for a long time. */
  public static Optional<String> silence(Member member) {
    return member
        .link()
        .map(Link::silence)
        .filter(silence -> silence.compareTo(LONG_SILENCE) >= 0)
        .map(silence -> "has not answered the leader for " + silence.toSeconds() + " s");
  }
}
