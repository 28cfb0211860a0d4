package io.varve.node.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import io.varve.config.ConfigException;
import io.varve.config.MemoryBudget;
import io.varve.node.memory.JvmFlags.Sizing;
import io.varve.testing.Programs;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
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
  void jvmFlagsDeriveFromRoleAndMemoryLimit() {
    assertThat(JvmFlags.of("node", 8L << 30, Sizing.DEDICATED))
        .isEqualTo(
            "-Xms3032m -Xmx3032m -XX:MaxDirectMemorySize=512m -Dvarve.historyHeap=2105540608"
                + " -XX:G1MixedGCCountTarget=23 -XX:+AlwaysPreTouch -Xmn256m");
    assertThat(JvmFlags.of("node", 2L << 30, Sizing.DEDICATED))
        .isEqualTo("-Xms512m -Xmx1024m -XX:MaxDirectMemorySize=212m -Xmn256m");
    assertThat(JvmFlags.of("node", 8L << 30, Sizing.SHARED))
        .isEqualTo(
            "-Xms3032m -Xmx3032m -XX:MaxDirectMemorySize=512m -Dvarve.historyHeap=2105540608"
                + " -XX:G1MixedGCCountTarget=23 -Xmn256m");
    assertThat(JvmFlags.of("node", 4L << 30, Sizing.BASE))
        .isEqualTo("-Xms512m -Xmx1024m -XX:MaxDirectMemorySize=440m -Xmn256m");
    assertThat(JvmFlags.of("gateway", 4L << 30, Sizing.DEDICATED))
        .isEqualTo("-Xms128m -Xmx512m -XX:MaxDirectMemorySize=256m");
  }

  @Test
  void explicitSizesAreFoundWhereverTheyAreSet(@TempDir Path directory) throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("node.yaml"),
            "# blockCacheBytes: '6GiB'\r\nnodeId: a # ask @ops about blockCacheBytes\r\n");
    List<String> config = List.of("node", "--config", file.toString());

    assertThat(
            JvmFlags.isSizedManually(
                "-XX:+UseContainerSupport -XX:MaxGCPauseMillis=50",
                config,
                Map.of("VARVE_TUNING_BLOCK_CACHE_BYTES", "")))
        .isFalse();
    assertThat(
            JvmFlags.isSizedManually("", config, Map.of("VARVE_TUNING_BLOCK_CACHE_BYTES", "6GiB")))
        .isTrue();
    assertThat(JvmFlags.isSizedManually("", List.of("--set=tuning.historyCacheBytes=0"), Map.of()))
        .isTrue();
    assertThat(
            List.of(
                "-XX:+UseSerialGC",
                "-Xmx4g",
                "-Xms1g",
                "-XX:InitialHeapSize=1g",
                "-XX:MaxDirectMemorySize=4g",
                "-Da=b @jvm.options",
                "-XX:VMOptionsFile=f"))
        .allMatch(options -> JvmFlags.isSizedManually(options, config, Map.of()));
    for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16)) {
      Files.writeString(
          file,
          "# sizes\r\n{dataDirectory: 'a #1', tuning: {writeBufferBytes: 2GiB}}\r\n",
          charset);
      assertThat(JvmFlags.isSizedManually("", config, Map.of())).isTrue();
      assertThat(JvmFlags.isSizedManually("", List.of("--config=" + file), Map.of())).isTrue();
    }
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
