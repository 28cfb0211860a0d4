package io.varve.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.node.LocalReplicator;
import io.varve.node.records.CommandFactory;
import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.ManualClock;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Expiry and the grace period of tokens in virtual time. */
class AccessTokensTest {

  private static final Grant GRANT = new Grant("t", Set.of(Right.READ), List.of());

  private final ManualClock clock = new ManualClock();
  private final Job refresh = new Job("tokens", clock);
  private final LocalReplicator raft;
  private final Supplier<Grant> grant;
  private volatile boolean hasLeader = true;
  private volatile long peersVersion;

  AccessTokensTest(@TempDir Path directory) {
    raft = new LocalReplicator(directory, 1_000);
    write(token());
    AccessTokens tokens =
        new AccessTokens(
            new ConfiguredTokens(List.of(), List.of(), List.of(), ConfiguredTokens.DEFAULT_GRACE),
            raft.reader(),
            () ->
                hasLeader
                    ? CompletableFuture.completedFuture(null)
                    : CompletableFuture.failedFuture(new TimeoutException()),
            own -> peersVersion,
            clock,
            clock);
    grant = tokens.grantOf("secret");
    refresh.every(Duration.ofSeconds(1), tokens::refresh);
  }

  @AfterEach
  void close() {
    refresh.close();
    raft.close();
  }

  private AccessToken token() {
    return new AccessToken(
        GRANT,
        AccessToken.hashOf("secret"),
        Optional.of(clock.instant().plusSeconds(3_600)),
        false);
  }

  private void write(AccessToken token) {
    NewEvent.Builder event =
        AccessToken.ALL
            .event(token.type())
            .setKey("t")
            .setData(ByteString.copyFromUtf8(token.data()));
    raft.replicate(
            CommandFactory.append(Append.newBuilder().addEvents(event), clock.instant()).build())
        .join();
  }

  private Grant after(int seconds) {
    clock.advance(Duration.ofSeconds(seconds));
    return grant.get();
  }

  @Test
  void tokenExpiresAtItsTime() {
    assertThat(after(3_599)).isEqualTo(GRANT);
    assertThatThrownBy(() -> after(1)).hasMessageContaining("'t' expired at");
  }

  @Test
  void tokenIsRefusedAfterTheGracePeriodWithoutALeader() {
    assertThat(after(0)).isEqualTo(GRANT);
    hasLeader = false;
    assertThat(after(29)).isEqualTo(GRANT);
    assertThatThrownBy(() -> after(1)).hasMessageContaining("cannot check tokens");

    write(token().revoke());
    hasLeader = true;
    assertThatThrownBy(() -> after(1)).hasMessageContaining("'t' was revoked");
  }

  @Test
  void tokenChecksAreUnavailableUntilNodeAppliesPeersChange() {
    peersVersion = 1;
    assertThat(after(1)).isEqualTo(GRANT);

    peersVersion = 2;
    assertThatThrownBy(() -> after(1)).hasMessageStartingWith("UNAVAILABLE");

    write(token().revoke());
    assertThatThrownBy(() -> after(1)).hasMessageContaining("'t' was revoked");
  }
}
