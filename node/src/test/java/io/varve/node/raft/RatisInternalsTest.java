package io.varve.node.raft;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class RatisInternalsTest {
  @Test
  void bundledRatisIsCompatible() {
    assertThatCode(RatisInternals::verify).doesNotThrowAnyException();
  }

  @Test
  void missingClassIsNamed() {
    assertThatThrownBy(() -> RatisInternals.impl("Gone"))
        .isInstanceOf(LinkageError.class)
        .hasMessageEndingWith("class org.apache.ratis.server.impl.Gone");
  }

  @Test
  void missingOrRetypedFieldIsNamed() {
    Class<?> owner = RatisInternals.impl("FollowerState");
    assertThatThrownBy(() -> RatisInternals.field(owner, "gone", Object.class))
        .hasMessageContaining("FollowerState.gone");
    assertThatThrownBy(() -> RatisInternals.field(owner, "stopped", boolean.class))
        .hasMessageEndingWith("FollowerState.stopped: boolean");
  }

  @Test
  void methodWithAnotherSignatureIsNamed() {
    Class<?> owner = RatisInternals.impl("FollowerInfoImpl");
    assertThatThrownBy(() -> RatisInternals.method(owner, "catchUp", int.class))
        .hasMessageEndingWith("FollowerInfoImpl.catchUp()int");
    assertThatThrownBy(() -> RatisInternals.method(owner, "catchUp", void.class, long.class))
        .hasMessageEndingWith("FollowerInfoImpl.catchUp(long)void");
  }
}
