package io.varve.node.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import io.varve.config.ConfigException;
import io.varve.config.MemoryBudget;
import io.varve.testing.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProcessMemoryTest {

  private static long limit(ServerKind server, String variable, long availableMib) {
    return ProcessMemory.limit(server, Map.of("VARVE_MEMORY", variable), availableMib << 20) >> 20;
  }

  @Test
  void environmentCanLowerButNotRaiseLimit() {
    assertThat(limit(ServerKind.NODE, "", 2_048)).isEqualTo(2_048);
    assertThat(limit(ServerKind.NODE, "512MiB", 2_048)).isEqualTo(512);
    assertThat(limit(ServerKind.NODE, "999999GiB", 2_048)).isEqualTo(2_048);
  }

  @Test
  void malformedLimitIsRejected() {
    for (String wrong : new String[] {"much", "2g", "-1"}) {
      assertThatThrownBy(() -> limit(ServerKind.NODE, wrong, 2_048))
          .isInstanceOf(ConfigException.class)
          .hasMessage("VARVE_MEMORY: must be a number of bytes, such as 2GiB, not '" + wrong + "'");
    }
  }

  @ParameterizedTest
  @CsvSource({"NODE, 512", "GATEWAY, 512", "DEV, 512", "DEMO, 1024"})
  void tooLittleMemoryIsRefusedWithTheMinimumAndItsCause(ServerKind server, int minimum) {
    String needs = "needs at least " + minimum + " MiB";
    assertThat(limit(server, "", minimum)).isEqualTo(minimum);
    assertThatThrownBy(() -> limit(server, "256MiB", 2_048))
        .hasMessageContainingAll(needs, "VARVE_MEMORY is 256MiB");
    assertThatThrownBy(() -> limit(server, "4GiB", minimum - 1))
        .hasMessageContainingAll(needs, "container or machine has " + (minimum - 1) + " MiB");
  }

  @Test
  void containerLimitIsDetectedByComparingWithMachine(@TempDir Path directory) throws IOException {
    Path meminfo = directory.resolve("meminfo");
    assertThat(ProcessMemory.isBelowMachine(4L << 30, directory)).isFalse();

    Files.writeString(meminfo, "MemTotal:        8388608 kB\nMemFree:         1048576 kB\n");
    assertThat(ProcessMemory.isBelowMachine(4L << 30, directory)).isTrue();
    assertThat(ProcessMemory.isBelowMachine(8L << 30, directory)).isFalse();
  }

  @Test
  void nodeBudgetReflectsRunningJvm() {
    MemoryBudget budget = ProcessMemory.ofNode(Map.of());

    assertThat(budget.heap()).isGreaterThanOrEqualTo(Runtime.getRuntime().maxMemory());
    assertThat(budget.direct()).isPositive();
  }

  @Test
  void ulimitsAndStrictOvercommitLimitVirtualMemory(@TempDir Path proc) throws IOException {
    Path limits = Files.createDirectories(proc.resolve("self")).resolve("limits");
    Path overcommit = Files.createDirectories(proc.resolve("sys/vm")).resolve("overcommit_memory");
    assertThat(ProcessMemory.limitsVirtualMemory(proc)).isFalse();

    for (String name : List.of("data size", "address space")) {
      Files.writeString(limits, "Max " + name + "   8589934592   unlimited   bytes\n");
      assertThat(ProcessMemory.limitsVirtualMemory(proc)).isTrue();
    }

    Files.writeString(
        limits,
        "Max address space   unlimited   unlimited   bytes\nMax open files   1024   1024   files\n");
    Files.writeString(overcommit, "0\n");
    assertThat(ProcessMemory.limitsVirtualMemory(proc)).isFalse();
    Files.writeString(overcommit, "2\n");
    assertThat(ProcessMemory.limitsVirtualMemory(proc)).isTrue();
  }

  @Test
  @Tag("integration")
  void nettyAllocationStopsAtRaftReserve() {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath = System.getProperty("java.class.path");
    assertThat(
            Programs.run(
                List.of(
                    java,
                    "-XX:MaxDirectMemorySize=72m",
                    "-cp",
                    classPath,
                    FillBuffers.class.getName())))
        .contains("allocated 36 MiB");
  }

  /** Netty reads its limit once, so this needs a new process. */
  static final class FillBuffers {
    private FillBuffers() {}

    public static void main(String[] arguments) {
      ProcessMemory.reserveDirectForRaft();
      List<Object> buffers = new ArrayList<>();
      try {
        while (true) {
          buffers.add(PooledByteBufAllocator.DEFAULT.directBuffer(1 << 20));
        }
      } catch (OutOfMemoryError e) {
        System.out.println("allocated " + buffers.size() + " MiB");
      }
    }
  }
}
