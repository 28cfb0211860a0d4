package io.varve.cli.servers;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.config.CacheSizes;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JvmFlagsTest {
  private static final long GIB = 1L << 30;
  private static final JvmOptions NO_OPTIONS = new JvmOptions("", "");
  private static final Optional<CacheSizes> NO_SIZES = Optional.of(CacheSizes.NONE);
  private static final String PRE_TOUCH = "-XX:+AlwaysPreTouch";

  @TempDir Path directory;

  private static List<String> node(long limit, String options) {
    return JvmFlags.ofNode(limit, new JvmOptions("", options), NO_SIZES, true);
  }

  @Test
  void defaultFlagsFollowTheMemoryLimit() {
    assertThat(node(GIB / 2, ""))
        .contains("-Xms94m", "-Xmx188m", "-XX:+UseParallelGC", "-Xmn47m")
        .doesNotContain("-XX:+UseG1GC", PRE_TOUCH);
    assertThat(node(2 * GIB, ""))
        .contains("-Xms512m", "-Xmx1024m", "-XX:MaxDirectMemorySize=212m")
        .contains("-XX:+UseG1GC", "-Xmn24m", "-XX:G1MixedGCCountTarget=8")
        .doesNotContain("-XX:+UseParallelGC", PRE_TOUCH);
    assertThat(node(8 * GIB, ""))
        .contains("-Xms3032m", "-Xmx3032m", "-XX:MaxDirectMemorySize=512m", PRE_TOUCH)
        .contains("-Dvarve.historyHeap=2105540608", "-XX:G1MixedGCCountTarget=23");
    assertThat(JvmFlags.ofGateway(4 * GIB, NO_OPTIONS))
        .containsExactly("-Xms128m", "-Xmx512m", "-XX:MaxDirectMemorySize=256m");
  }

  @Test
  void sharedMemoryIsNotPreTouched() {
    assertThat(JvmFlags.ofNode(8 * GIB, NO_OPTIONS, NO_SIZES, false))
        .contains("-Xms3032m", "-Xmx3032m")
        .doesNotContain(PRE_TOUCH);
  }

  @Test
  void heapFollowsTheHistoryCache() throws IOException {
    Optional<CacheSizes> sizes = sizes("tuning: {historyCacheBytes: 4GiB}", "UTF-8", Map.of());

    assertThat(JvmFlags.ofNode(16 * GIB, NO_OPTIONS, sizes, true))
        .contains("-Xms6976m", "-Xmx6976m", PRE_TOUCH);
    assertThat(JvmFlags.ofNode(16 * GIB, NO_OPTIONS, Optional.empty(), true))
        .contains("-Xms512m", "-Xmx1024m")
        .doesNotContain(PRE_TOUCH);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-Xmx1g",
        "-Xmx8g '-XX:MaxHeapSize=1048576K'",
        "-XX:+UseSerialGC",
        "-XX:+UseZGC",
        "-Da=b @jvm.options",
        "-XX:VMOptionsFile=f"
      })
  void optionsThatRuleOutALargeHeapKeepTheBaseHeap(String options) {
    for (JvmOptions given : List.of(new JvmOptions(options, ""), new JvmOptions("", options))) {
      assertThat(JvmFlags.ofNode(16 * GIB, given, NO_SIZES, true))
          .contains("-Xmx1024m", "-Dvarve.historyHeap=0")
          .doesNotContain(PRE_TOUCH);
    }
  }

  @Test
  void unrelatedOptionsChangeNothing() {
    assertThat(node(8 * GIB, "-XX:+UseContainerSupport -Dto=a@b -Dchild=-Xmx1g -Xlog:gc"))
        .isEqualTo(node(8 * GIB, ""));
  }

  @Test
  void operatorsCollectorIsNotTuned() {
    assertThat(node(8 * GIB, "-XX:+UseG1GC"))
        .contains("-Xmx3032m")
        .noneMatch(flag -> flag.contains("GC") || flag.startsWith("-Xmn"));
  }

  @Test
  void collectorIsTunedForTheOperatorsHeap() {
    assertThat(node(32 * GIB, "-Xmx17g"))
        .contains("-Xmn24m", "-XX:G1HeapRegionSize=4m", "-XX:G1MixedGCCountTarget=136");
    assertThat(node(GIB, "-Xmx256m")).contains("-XX:+UseParallelGC", "-Xmn64m");
  }

  @Test
  void operatorsHeapDoesNotChangeTheCollector() {
    assertThat(node(4 * GIB, "-Xmx768m @g1.opts")).contains("-XX:+UseG1GC");
    assertThat(node(3 * GIB / 2, "-Xmx1g -XX:VMOptionsFile=parallel.opts"))
        .contains("-XX:+UseParallelGC");
  }

  @Test
  void initialHeapNeverExceedsTheMaximum() {
    assertThat(node(8 * GIB, "-Xmx256m")).contains("-Xms128m");
    assertThat(node(8 * GIB, "-Xms4g")).contains("-Xmx4096m");
    assertThat(JvmFlags.ofGateway(4 * GIB, new JvmOptions("", "-Xms1g"))).contains("-Xmx1024m");
  }

  @Test
  void heapThatMustGrowIsNotPreTouched() {
    assertThat(node(8 * GIB, "-Xms1g")).contains("-Xmx3032m").doesNotContain(PRE_TOUCH);
  }

  @Test
  void directBuffersReduceTheHeap() {
    assertThat(node(8 * GIB, "-XX:MaxDirectMemorySize=4g")).contains("-Xmx1688m");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16"})
  void sizesComeFromFileEnvironmentAndFlags(String charset) throws IOException {
    String yaml =
        """
        # blockCacheBytes: '6GiB'\r
        dataDirectory: 'historyCacheBytes #1'\r
        tuning: {writeBufferBytes: 1GiB, historyCacheBytes: 1}\r
        """;
    Map<String, String> environment = Map.of("VARVE_TUNING_HISTORY_CACHE_BYTES", "2");

    assertThat(sizes(yaml, charset, environment))
        .contains(new CacheSizes(OptionalLong.of(2), OptionalLong.empty(), OptionalLong.of(GIB)));
    assertThat(sizes(yaml, charset, environment, "--set=tuning.historyCacheBytes=3"))
        .map(CacheSizes::historyCache)
        .contains(OptionalLong.of(3));
  }

  @Test
  void sizesAreUnknownForHelpErrorsAndPipes() throws IOException {
    assertThat(sizes("", "UTF-8", Map.of())).isEqualTo(NO_SIZES);

    assertThat(sizes("", "UTF-8", Map.of(), "--help")).isEmpty();
    assertThat(sizes("", "UTF-8", Map.of(), "--set")).isEmpty();
    assertThat(sizes("tuning: {blockCacheBytes: much}", "UTF-8", Map.of())).isEmpty();
    assertThat(JvmFlags.cacheSizes(List.of("node", "--config", "/dev/null"), Map.of())).isEmpty();
  }

  private Optional<CacheSizes> sizes(
      String yaml, String charset, Map<String, String> environment, String... flags)
      throws IOException {
    Path file = Files.writeString(directory.resolve("node.yaml"), yaml, Charset.forName(charset));
    List<String> arguments =
        new ArrayList<>(List.of("--json", "node", "--config", file.toString()));
    arguments.addAll(List.of(flags));
    return JvmFlags.cacheSizes(arguments, environment);
  }
}
