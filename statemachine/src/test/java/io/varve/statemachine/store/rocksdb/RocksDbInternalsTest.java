package io.varve.statemachine.store.rocksdb;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

class RocksDbInternalsTest {
  @Test
  void unknownOptionFailsWithoutAnOpenStore() {
    NativeLibrary.load();
    assertThatThrownBy(() -> RocksDbInternals.options(Map.of("no_such_option", "1")))
        .isInstanceOf(LinkageError.class)
        .hasMessageContaining("no_such_option");
  }
}
