package io.varve.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {

  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;

  @Test
  void totalBudgetStaysBelowMemoryLimit() {
    for (long limit = 256 * MIB; limit <= 128 * GIB; limit += limit / 64) {
      assertThat(MemoryBudget.ofNode(limit).peak()).as("a node of %d", limit).isLessThan(limit);
      assertThat(MemoryBudget.ofGateway(limit).peak()).as("a gateway").isLessThan(limit);
    }
  }

  @Test
  void budgetsGrowMonotonicallyWithLimit() {
    MemoryBudget less = MemoryBudget.ofNode(256 * MIB);
    for (long limit = 256 * MIB; limit <= 128 * GIB; limit += limit / 4) {
      MemoryBudget more = MemoryBudget.ofNode(limit);
      assertThat(more.heap()).isGreaterThanOrEqualTo(less.heap());
      assertThat(more.direct()).isGreaterThanOrEqualTo(less.direct());
      assertThat(more.writeBuffers()).isGreaterThanOrEqualTo(less.writeBuffers());
      assertThat(more.blockCache()).isGreaterThanOrEqualTo(less.blockCache());
      less = more;
    }
  }

  @Test
  void extraMemoryGoesMostlyToHistoryCacheUpToCap() {
    MemoryBudget small = MemoryBudget.ofNode(2 * GIB);
    MemoryBudget large = MemoryBudget.ofNode(16 * GIB);

    assertThat(small.heap()).isEqualTo(GIB);
    assertThat(small.historyCache()).isEqualTo(128 * MIB);
    assertThat(large.historyCache()).isBetween(3 * GIB, large.heap() * 2 / 3);
    assertThat(large.peak())
        .as("the page cache keeps its share")
        .isEqualTo(MemoryBudget.ofNodeWithBaseHeap(16 * GIB).peak());
    assertThat(large.writeBuffers()).isEqualTo(small.writeBuffers()).isEqualTo(64 * MIB);
    assertThat(large.blockCache()).isBetween(GIB, 2 * GIB);
    assertThat(MemoryBudget.ofNode(1024 * GIB).heap()).isEqualTo(8 * GIB);
    assertThat(MemoryBudget.ofNode(1024 * GIB).blockCache()).isEqualTo(16 * GIB);
  }

  @Test
  void largerExplicitHeapShrinksBlockCache() {
    MemoryBudget chosen = new MemoryBudget(8 * GIB, 4 * GIB, GIB, 0, CacheSizes.NONE);

    assertThat(chosen.heap()).isEqualTo(4 * GIB);
    assertThat(chosen.blockCache())
        .isLessThan(MemoryBudget.ofNodeWithBaseHeap(8 * GIB).blockCache());
    assertThat(chosen.historyCache())
        .as("the heap may be meant for other limits")
        .isEqualTo(640 * MIB);
    assertThat(chosen.peak()).isLessThan(8 * GIB);
    assertThat(new MemoryBudget(GIB, 2 * GIB, GIB, 0, CacheSizes.NONE).peak()).isGreaterThan(GIB);
  }

  @Test
  void heapFollowsConfiguredHistoryCache() {
    MemoryBudget larger = node(16 * GIB, history(4 * GIB));
    MemoryBudget smaller = node(16 * GIB, history(64 * MIB));

    assertThat(larger.historyCache()).isEqualTo(4 * GIB).isLessThan(larger.heap() * 2 / 3);
    assertThat(larger.heap()).isEqualTo(6_976 * MIB);
    assertThat(smaller.heap()).isEqualTo(GIB);
    assertThat(larger.peak())
        .as("the block cache makes up the difference")
        .isEqualTo(smaller.peak())
        .isEqualTo(MemoryBudget.ofNode(16 * GIB).peak());
  }

  @Test
  void storeSizesThatFitLeaveHistoryCacheUnchanged() {
    MemoryBudget usual = MemoryBudget.ofNode(16 * GIB);

    assertThat(node(16 * GIB, CacheSizes.ofStore(4 * GIB, 64 * MIB)).historyCache())
        .isEqualTo(usual.historyCache());
    assertThat(node(16 * GIB, CacheSizes.ofStore(12 * GIB, 64 * MIB)).heap()).isEqualTo(GIB);
  }

  @Test
  void heapGrowsOnlyIfPeakStaysWellBelowLimit() {
    OptionalLong[] sizes = {
      OptionalLong.empty(),
      OptionalLong.of(MIB),
      OptionalLong.of(300 * MIB),
      OptionalLong.of(3 * GIB),
      OptionalLong.of(1_024 * GIB)
    };
    for (long limit = 256 * MIB; limit <= 128 * GIB; limit += limit / 8) {
      for (OptionalLong history : sizes) {
        for (OptionalLong block : sizes) {
          for (OptionalLong buffers : sizes) {
            MemoryBudget node = node(limit, new CacheSizes(history, block, buffers));
            if (node.historyHeap() != 0) {
              assertThat(node.historyHeap()).isPositive();
              assertThat(limit - node.peak())
                  .as("%s with %s", node, node.configured())
                  .isGreaterThan(node.heap() / 8);
            }
          }
        }
      }
    }
  }

  @Test
  void cachesBeyondTheLimitAreRefusedWithALimitThatSuffices() {
    CacheSizes sizes =
        new CacheSizes(OptionalLong.empty(), OptionalLong.of(GIB), OptionalLong.empty());

    assertThatThrownBy(node(512 * MIB, sizes)::requireWithinLimit)
        .hasMessageContainingAll(
            "at least 2624 MiB", "there are 512 MiB", "tuning.blockCacheBytes");
    assertThat(node(2_624 * MIB, sizes).requireWithinLimit().blockCache()).isEqualTo(GIB);
  }

  @Test
  void heapBeyondTheLimitIsRefused() {
    assertThatThrownBy(MemoryBudget.ofGateway(GIB, GIB, 64 * MIB)::requireWithinLimit)
        .hasMessageContainingAll("at least 1232 MiB", "lower -Xmx");
  }

  @Test
  void heapThatCannotWorkIsRefused() {
    assertThatThrownBy(MemoryBudget.ofGateway(GIB, 24 * MIB, 64 * MIB)::requireWithinLimit)
        .hasMessageContainingAll("at least 96 MiB", "has 24 MiB", "Raise -Xmx");
  }

  @Test
  void nodesAndTheirGatewayTogetherStayWithinTheirProcess() {
    for (int nodes : new int[] {1, 3}) {
      for (long limit = 512 * MIB; limit <= 64 * GIB; limit += 256 * MIB) {
        MemoryBudget process = MemoryBudget.ofNodesAndGateway(nodes, limit).requireWithinLimit();
        MemoryBudget node = process.nodePart(nodes);

        assertThat(nodes * node.heap() + process.gatewayPart().heap())
            .isLessThanOrEqualTo(process.heap());
        assertThat(nodes * node.blockCache()).isLessThanOrEqualTo(process.blockCache());
        assertThat(nodes * node.writeBuffers()).isLessThanOrEqualTo(process.writeBuffers());
      }
    }
  }

  private static MemoryBudget node(long limit, CacheSizes sizes) {
    return MemoryBudget.ofNodeWithBaseHeap(limit).with(sizes).withHistoryHeap();
  }

  private static CacheSizes history(long bytes) {
    return new CacheSizes(OptionalLong.of(bytes), OptionalLong.empty(), OptionalLong.empty());
  }

  @Test
  void heapFractionIsClampedToMinAndMax() {
    MemoryBudget budget = MemoryBudget.ofGateway(GIB, 256 * MIB, 64 * MIB);

    assertThat(budget.ofHeap(4, 4 * MIB, 256 * MIB)).isEqualTo(64 * MIB);
    assertThat(budget.ofHeap(4, 4 * MIB, 32 * MIB)).isEqualTo(32 * MIB);
    assertThat(budget.ofHeap(256, 4 * MIB, 32 * MIB)).isEqualTo(4 * MIB);
  }
}
