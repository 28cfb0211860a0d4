package io.varve.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ChannelPoolTest {
  @Test
  void replacesBrokenChannelsAndLeavesNoneOpen() {
    ChannelPool pool = new ChannelPool(to -> NodeChannels.to(to, Optional.empty()).build());
    ManagedChannel broken = pool.to("127.0.0.1:1");
    assertThat(pool.to("127.0.0.1:1")).isSameAs(broken);

    broken.shutdown();
    ManagedChannel replacement = pool.to("127.0.0.1:1");
    ManagedChannel removed = pool.to("127.0.0.1:2");
    pool.retain(Set.of("127.0.0.1:1"));
    assertThat(replacement.isShutdown()).isFalse();
    assertThat(removed.isShutdown()).isTrue();

    pool.close();
    assertThat(replacement.isTerminated()).isTrue();
    assertThat(pool.to("127.0.0.1:3").isShutdown()).isTrue();
  }
}
