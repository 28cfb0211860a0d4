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
  void extraMemoryGoesToBlockCacheUpToCap() {
    MemoryBudget small = MemoryBudget.ofNode(4 * GIB);
    MemoryBudget large = MemoryBudget.ofNode(16 * GIB);

    assertThat(large.heap()).isEqualTo(small.heap()).isEqualTo(GIB);
    assertThat(large.writeBuffers()).isEqualTo(small.writeBuffers()).isEqualTo(64 * MIB);
    assertThat(large.blockCache()).isGreaterThan(6 * GIB).isGreaterThan(4 * small.blockCache());
    assertThat(MemoryBudget.ofNode(1024 * GIB).blockCache()).isEqualTo(16 * GIB);
  }

  @Test
  void largerExplicitHeapShrinksBlockCache() {
    MemoryBudget chosen = MemoryBudget.ofNode(8 * GIB, 4 * GIB, GIB);

    assertThat(chosen.heap()).isEqualTo(4 * GIB);
    assertThat(chosen.blockCache()).isLessThan(MemoryBudget.ofNode(8 * GIB).blockCache());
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
