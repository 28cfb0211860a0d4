package io.varve.statemachine.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.varve.testing.seeds.Seeds;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The property tests' comparisons detect every seeded bug within a normal run's number of
 * histories, and pass correct models. Seeds are fixed, so that the result does not depend on luck.
 */
class MutantDetectionTest {

  /** At most the property tests' number of tries in CI. */
  private static final int MAX_HISTORIES = 50;

  private static final Seeds SEEDS = Seeds.fixed(1, 20);

  /** How many mutants of the semantics the quick tier runs. */
  private static final int QUICK_MUTANTS = 5;

  private final Random random = new Random(20261121);

  static Stream<Mutant> quickMutants() {
    return Stream.of(Mutant.values()).limit(QUICK_MUTANTS);
  }

  static Stream<Mutant> remainingMutants() {
    return Stream.of(Mutant.values()).skip(QUICK_MUTANTS);
  }

  @ParameterizedTest
  @MethodSource("quickMutants")
  void firstMutantsOfTheSemanticsAreDetected(Mutant mutant) {
    checkMutant(mutant);
  }

  @ParameterizedTest
  @MethodSource("remainingMutants")
  @Tag("integration")
  void remainingMutantsOfTheSemanticsAreDetected(Mutant mutant) {
    checkMutant(mutant);
  }

  private void checkMutant(Mutant mutant) {
    Generator<Plan> plans = Plans.plans(40, List.of(Plans.NO_STEP_LIMIT));
    assertDetected(
        mutant, () -> Comparison.withModel(plans.next(random), mutant.replica(), new Tally()));
  }

  @ParameterizedTest
  @EnumSource
  void everyReplicaMutantIsDetected(ReplicaMutant mutant) {
    Generator<Plan> plans = Plans.plans(24, List.of(Plans.NO_STEP_LIMIT));
    Generator<List<Disturbance>> scripts = ReplicaEqualityTest.disturbanceScripts();
    assertDetected(
        mutant,
        () ->
            Comparison.replicas(
                plans.next(random),
                List.of(scripts.next(random), scripts.next(random)),
                List.of(mutant.replica(), mutant.replica(), mutant.replica()),
                new Tally()));
  }

  @Test
  void outcomeThatDependsOnBatchingIsDetected() {
    Generator<Plan> plans = Plans.plans(24, List.of(Plans.NO_STEP_LIMIT));
    Generator<List<Integer>> sizes = ReplicaEqualityTest.groupSizes();
    assertDetected(
        Mutant.ENTRY_DECIDED_AS_ONE,
        () ->
            Comparison.regrouped(
                plans.next(random),
                sizes.next(random),
                Mutant.ENTRY_DECIDED_AS_ONE::replica,
                new Tally()));
  }

  @Test
  void correctModelPasses() {
    SEEDS.quick().forEach(MutantDetectionTest::checkCorrectModel);
  }

  @Test
  @Tag("integration")
  void correctModelPassesOnRemainingSeeds() {
    SEEDS.remaining().forEach(MutantDetectionTest::checkCorrectModel);
  }

  private static void checkCorrectModel(long seed) {
    Random random = Generator.random(seed);

    Generator<Plan> plans = Plans.plans(24, List.of(Plans.NO_STEP_LIMIT));
    Generator<List<Disturbance>> scripts = ReplicaEqualityTest.disturbanceScripts();
    Generator<List<Integer>> sizes = ReplicaEqualityTest.groupSizes();
    Plan plan = plans.next(random);
    Comparison.withModel(plan, correctReplica(), new Tally());
    Comparison.replicas(
        plan,
        List.of(scripts.next(random), scripts.next(random)),
        List.of(correctReplica(), correctReplica(), correctReplica()),
        new Tally());
    Comparison.regrouped(
        plan, sizes.next(random), MutantDetectionTest::correctReplica, new Tally());
  }

  private static Replica correctReplica() {
    return new ModelReplica(new LogModel(), LogModel::new);
  }

  private static void assertDetected(Enum<?> mutant, Runnable comparison) {
    for (int histories = 1; histories <= MAX_HISTORIES; histories++) {
      try {
        comparison.run();
      } catch (AssertionError detected) {
        assertThat(detected).hasMessageContaining("differ");
        return;
      }
    }
    fail(mutant + " was not convicted by " + MAX_HISTORIES + " histories");
  }
}
