package io.varve.statemachine.model;

import io.varve.statemachine.StoreOptions;
import io.varve.testing.seeds.Seeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The core's outcomes and reads match the model's on random histories. */
class ModelAgreementTest {

  private static final Seeds SEEDS = Seeds.random(50);

  @Test
  void coreAndModelAgree() {
    checkWithoutStepLimit(SEEDS.quick());
  }

  @Test
  @Tag("integration")
  void coreAndModelAgreeOnRemainingSeeds() {
    checkWithoutStepLimit(SEEDS.remaining());
  }

  @Test
  void coreAndModelAgreeWithinASmallStepLimitAndSmallCaches() {
    checkWithSmallLimits(SEEDS.quick());
  }

  @Test
  @Tag("integration")
  void coreAndModelAgreeWithinASmallStepLimitAndSmallCachesOnRemainingSeeds() {
    checkWithSmallLimits(SEEDS.remaining());
  }

  private static void checkWithoutStepLimit(Seeds seeds) {
    run(seeds, Plans.plans(40, List.of(Plans.NO_STEP_LIMIT)), CoreReplica.SMALL)
        .assertShares(seeds, List.of());
  }

  private static void checkWithSmallLimits(Seeds seeds) {
    Generator<Plan> plans = Plans.plans(30, List.of(1L, 3L, 10L, 30L));
    run(seeds, plans, CoreReplica.SMALL.toBuilder().nameCacheBytes(256).build())
        .assertShares(seeds, List.of("refused SCOPE_TOO_WIDE"));
  }

  private static Tally run(Seeds seeds, Generator<Plan> plans, StoreOptions options) {
    Tally tally = new Tally();
    seeds.forEach(seed -> {
      // Nothing is reopened here, so nothing need be flushed: that is most of a history's time.
      try (Scratch scratch = new Scratch();
          CoreReplica core =
              new CoreReplica(scratch, options.toBuilder().flushOnClose(false).build())) {
        Comparison.withModel(plans.next(Generator.random(seed)), core, tally);
      }
    });
    return tally;
  }
}
