package io.varve.client.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.RealNode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs {@link CommandOverheadBench} at a tiny size. */
@Tag("system")
class CommandBenchmarkTest {
  @RegisterExtension static final RealNode NODE = CommandOverheadBench.NODE;

  @Test
  void everyVariantAppends() throws Exception {
    CommandOverheadBench bench = new CommandOverheadBench();
    for (String variant : bench.variants()) {
      assertThat(bench.roundAsync(variant, 100)).doesNotContain(0);
      assertThat(bench.roundBlocking(variant, 100)).doesNotContain(0);
    }
    assertThat(NODE.client().head().position()).isEqualTo(1_000);
  }
}
