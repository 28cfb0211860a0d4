package io.varve.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.config.ByteSize;
import io.varve.config.CacheSizes;
import io.varve.config.MemoryBudget;
import io.varve.config.Overrides;
import io.varve.testing.Checkout;
import io.varve.testing.logging.LogCapture;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeHeapTest {
  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;
  private static final String MINIMAL =
      "nodeId: n\ndataDirectory: d\nmembers: [{id: n, peerAddress: 'h:1', clientAddress: 'h:2'}]\n";

  private final List<String> warnings = new ArrayList<>();

  private NodeConfig fit(MemoryBudget memory, String settings) {
    NodeConfig config = NodeConfigFile.parse(MINIMAL + settings, new Overrides(List.of()), memory);
    try (LogCapture log = LogCapture.ofCurrentThread()) {
      NodeConfig fitted = NodeHeap.fit(config, memory);
      warnings.addAll(log.lines());
      return fitted;
    }
  }

  private static MemoryBudget withXmx(long heap) {
    return new MemoryBudget(256 * GIB, heap, GIB, 0, CacheSizes.NONE);
  }

  /** Returns the budget of a node whose heap the launcher has derived from its history cache. */
  private static MemoryBudget derived(long limit, long historyCache) {
    OptionalLong none = OptionalLong.empty();
    MemoryBudget launched =
        MemoryBudget.ofNodeWithBaseHeap(limit)
            .with(new CacheSizes(OptionalLong.of(historyCache), none, none))
            .withHistoryHeap();
    return new MemoryBudget(
        limit, launched.heap(), launched.direct(), launched.historyHeap(), CacheSizes.NONE);
  }

  @Test
  void defaultsAreNeverReduced() {
    for (long size = 256 * MIB; size <= 128 * GIB; size += size / 16) {
      fit(MemoryBudget.ofNode(size), "");
      fit(withXmx(size / 4), "");
    }

    assertThat(warnings).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"512, 256, 8", "1024, 512, 67", "2048, 1024, 194", "4096, 8192, 997"})
  void historyCacheGetsWhatTheOtherLimitsLeave(long limit, long asked, long granted) {
    NodeConfig fitted =
        fit(derived(limit * MIB, asked * MIB), "tuning: {historyCacheBytes: " + asked + "MiB}");

    assertThat(fitted.reads().historyCacheBytes() / MIB).isEqualTo(granted);
    assertThat(warnings)
        .singleElement()
        .asString()
        .contains("tuning.historyCacheBytes is reduced from " + asked + " to " + granted + " MiB");
  }

  @Test
  void askingForMoreHistoryCacheNeverGivesLess() {
    for (long limit = 256 * MIB; limit <= 128 * GIB; limit += limit / 2) {
      long granted = MemoryBudget.ofNode(limit).historyCache();
      for (long asked = granted; asked <= 256 * GIB; asked += asked / 2) {
        NodeConfig fitted =
            fit(derived(limit, asked), "tuning: {historyCacheBytes: " + asked + "}");
        long more = fitted.reads().historyCacheBytes();
        assertThat(more).as("%d of %d", asked, limit).isGreaterThanOrEqualTo(granted);
        granted = more;
      }
    }
  }

  @Test
  void manualListsTheLargestHistoryCaches() throws IOException {
    String page = Files.readString(Checkout.file("docs/configuration.md"));
    for (String size : List.of("512 MiB", "1 GiB", "2 GiB", "4 GiB")) {
      long limit = ByteSize.parse(size).orElseThrow();
      NodeConfig fitted = fit(derived(limit, limit), "tuning: {historyCacheBytes: " + size + "}");

      assertThat(page)
          .contains("\n| %s | %d |\n".formatted(size, fitted.reads().historyCacheBytes() / MIB));
    }
  }

  @Test
  void sizesThatFitAreUnchanged() {
    NodeConfig cache = fit(derived(16 * GIB, 4 * GIB), "tuning: {historyCacheBytes: 4GiB}");
    NodeConfig held = fit(withXmx(4 * GIB), "overload: {heldBytes: 1GiB}");
    NodeConfig off = fit(MemoryBudget.ofNode(512 * MIB), "tuning: {historyCacheBytes: 0}");

    assertThat(cache.reads().historyCacheBytes()).isEqualTo(4 * GIB);
    assertThat(held.routing().maxHeldBytes()).isEqualTo(GIB);
    assertThat(off.reads().historyCacheBytes()).isZero();
    assertThat(warnings).isEmpty();
  }

  @Test
  void loweringOneLimitFreesHeapForAnother() {
    NodeConfig fitted =
        fit(withXmx(GIB), "tuning: {historyCacheBytes: 300MiB}\noverload: {heldBytes: 64MiB}");

    assertThat(fitted.reads().historyCacheBytes()).isEqualTo(300 * MIB);
  }

  @ParameterizedTest
  @CsvSource({
    "1GiB, 1GiB, 1GiB, 1GiB",
    "0, 1GiB, 1GiB, 1GiB",
    "0, 4MiB, 1GiB, 1GiB",
    "0, 4MiB, 1, 1GiB"
  })
  void allLimitsTogetherFitTheHeap(String cache, String held, String queued, String segment) {
    String settings =
        "tuning: {historyCacheBytes: %s, logSegmentBytes: %s}\noverload: {heldBytes: %s, queuedBytes: %s}"
            .formatted(cache, segment, held, queued);
    for (long heap = 320 * MIB; heap <= 16 * GIB; heap += heap / 4) {
      NodeConfig fitted = fit(withXmx(heap), settings);

      long idleNodeAndAppendIds = (17 + 48) * MIB;
      assertThat(
              idleNodeAndAppendIds
                  + fitted.reads().historyCacheBytes()
                  + fitted.routing().maxHeldBytes()
                  + fitted.pipeline().maxQueuedBytes()
                  + 2 * fitted.raft().logSegmentBytes()
                  + fitted.raft().pendingBytes()
                  + fitted.raft().store().nameCacheBytes())
          .isLessThan(heap * 9 / 10);
    }
  }

  @Test
  void largeDedupWindowShrinksTheHistoryCacheAndThenWarns() {
    MemoryBudget memory = MemoryBudget.ofNode(4 * GIB);

    NodeConfig tight = fit(memory, "founding: {dedupWindow: 10000000}");
    assertThat(tight.reads().historyCacheBytes()).isLessThan(memory.historyCache() / 4);
    assertThat(warnings).noneMatch(line -> line.contains("dedupWindow"));

    NodeConfig exhausted = fit(memory, "founding: {dedupWindow: 100000000}");
    assertThat(exhausted.founding().dedupWindow()).isEqualTo(100_000_000);
    assertThat(warnings).anyMatch(line -> line.contains("ids take up to 6144 MiB"));
  }
}
