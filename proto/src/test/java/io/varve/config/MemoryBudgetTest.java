package io.varve.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MemoryBudgetTest {

  private static final long MIB = 1L << 20;
  private static final long GIB = 1L << 30;

  @Test
  void totalBudgetStaysBelowMemoryLimit() {
    for (long limit = 256 * MIB; limit <= 128 * GIB; limit += limit / 64) {
      assertThat(MemoryBudget.ofNode(limit).most()).as("a node of %d", limit).isLessThan(limit);
      assertThat(MemoryBudget.ofGateway(limit).most()).as("a gateway").isLessThan(limit);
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
    assertThat(large.most())
        .as("the page cache keeps its share")
        .isEqualTo(MemoryBudget.ofNodeWithBaseHeap(16 * GIB).most());
    assertThat(large.writeBuffers()).isEqualTo(small.writeBuffers()).isEqualTo(64 * MIB);
    assertThat(large.blockCache()).isBetween(GIB, 2 * GIB);
    assertThat(MemoryBudget.ofNode(1024 * GIB).heap()).isEqualTo(8 * GIB);
    assertThat(MemoryBudget.ofNode(1024 * GIB).blockCache()).isEqualTo(16 * GIB);
  }

  @Test
  void largerExplicitHeapShrinksBlockCache() {
    MemoryBudget chosen = MemoryBudget.ofNode(8 * GIB, 4 * GIB, GIB);

    assertThat(chosen.heap()).isEqualTo(4 * GIB);
    assertThat(chosen.blockCache())
        .isLessThan(MemoryBudget.ofNodeWithBaseHeap(8 * GIB).blockCache());
    assertThat(chosen.historyCache())
        .as("the heap may be meant for other limits")
        .isEqualTo(640 * MIB);
    assertThat(MemoryBudget.ofNode(8 * GIB, GIB, GIB, 2 * GIB).historyCache()).isEqualTo(128 * MIB);
    assertThat(chosen.most()).isLessThan(8 * GIB);
    assertThat(MemoryBudget.ofNode(GIB, 2 * GIB, GIB).most()).isGreaterThan(GIB);
  }

  @Test
  void heapFractionIsClampedToMinAndMax() {
    MemoryBudget budget = MemoryBudget.ofGateway(GIB, 256 * MIB, 64 * MIB);

    assertThat(budget.ofHeap(4, 4 * MIB, 256 * MIB)).isEqualTo(64 * MIB);
    assertThat(budget.ofHeap(4, 4 * MIB, 32 * MIB)).isEqualTo(32 * MIB);
    assertThat(budget.ofHeap(256, 4 * MIB, 32 * MIB)).isEqualTo(4 * MIB);
  }
}
