package io.varve.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.config.MemoryBudget;
import io.varve.testing.logging.LogCapture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GatewayHeapTest {
  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;
  private static final String LARGE =
      "streams: {ringBytes: 1GiB, bufferBytes: 1GiB}\n"
          + "limits: {heldBodyBytes: 1GiB, heldPageBytes: 1GiB}";

  @TempDir Path directory;

  /** Returns the heap that the byte limits in effect can take. */
  private long fittedBytes(long heap, String settings) throws IOException {
    Path file = directory.resolve("gateway.yaml");
    Files.writeString(file, "targets: 'h:1'\nidentity: {mode: open}\n" + settings);
    MemoryBudget memory = MemoryBudget.ofGateway(64 * GIB, heap, GIB);
    GatewayConfig fitted =
        GatewayHeap.fit(
            GatewayConfigFile.load(file, GatewayConfigFile.overrides(), memory), memory);
    return fitted.streams().ringBytes()
        + fitted.streams().bufferBytes()
        + 4 * fitted.limits().heldBodyBytes()
        + fitted.limits().heldPageBytes();
  }

  @Test
  void defaultsAndSizesThatFitAreUnchanged() throws IOException {
    try (LogCapture log = LogCapture.ofCurrentThread()) {
      assertThat(fittedBytes(256 * MIB, "")).isEqualTo(208 * MIB);
      assertThat(fittedBytes(16 * GIB, LARGE)).isEqualTo(7 * GIB);
      assertThat(log.lines()).isEmpty();
    }
  }

  @Test
  void runningPageReadsFollowTheHeap() {
    assertThat(LongStream.of(48, 256, 512, 4_096))
        .map(heap -> GatewayHeap.readers(MemoryBudget.ofGateway(64 * GIB, heap * MIB, GIB)))
        .containsExactly(2, 8, 16, 16);
  }

  @Test
  void sizesBeyondTheHeapAreReducedWithAWarningEach() throws IOException {
    try (LogCapture log = LogCapture.ofCurrentThread()) {
      assertThat(fittedBytes(2 * GIB, LARGE)).isBetween(1_160 * MIB, 1_180 * MIB);
      assertThat(log.lines()).hasSize(4).allMatch(line -> line.contains("reduced from 1024 to"));
    }
  }
}
