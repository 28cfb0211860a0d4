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

class ProcessMemoryTest {

  @Test
  void environmentCanLowerButNotRaiseLimit() {
    long there = ProcessMemory.limit(Map.of());

    assertThat(there).isGreaterThan(256L << 20);
    assertThat(ProcessMemory.limit(Map.of("VARVE_MEMORY", "256MiB"))).isEqualTo(256L << 20);
    assertThat(ProcessMemory.limit(Map.of("VARVE_MEMORY", "999999GiB"))).isEqualTo(there);
  }

  @Test
  void malformedOrTooSmallLimitIsRejected() {
    for (String wrong : new String[] {"much", "2g", "255MiB", "-1"}) {
      assertThatThrownBy(() -> ProcessMemory.limit(Map.of("VARVE_MEMORY", wrong)))
          .isInstanceOf(ConfigException.class)
          .hasMessageStartingWith("VARVE_MEMORY: must be a number of bytes, at least 256MiB")
          .hasMessageEndingWith("not '" + wrong + "'");
    }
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
