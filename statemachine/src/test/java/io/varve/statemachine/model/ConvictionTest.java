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
 * The properties' comparisons find every seeded bug, within no more histories than a run of the
 * properties tries, and find nothing in sound models. Seeds are fixed: this is about the
 * comparisons and the generators, and must not depend on luck.
 */
class ConvictionTest {

  /** No more than the properties' own number of tries in CI. */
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
    assertConvicted(
        mutant, () -> Comparison.withModel(plans.next(random), mutant.replica(), new Tally()));
  }

  @ParameterizedTest
  @EnumSource
  void everyMutantReplicaIsConvicted(ReplicaMutant mutant) {
    Generator<Plan> plans = Plans.plans(24, List.of(Plans.NO_STEP_LIMIT));
    Generator<List<Disturbance>> scripts = ReplicaEqualityTest.disturbanceScripts();
    assertConvicted(
        mutant,
        () ->
            Comparison.replicas(
                plans.next(random),
                List.of(scripts.next(random), scripts.next(random)),
                List.of(mutant.replica(), mutant.replica(), mutant.replica()),
                new Tally()));
  }

  @Test
  void aDecisionThatDependsOnTheEntryIsConvicted() {
    Generator<Plan> plans = Plans.plans(24, List.of(Plans.NO_STEP_LIMIT));
    Generator<List<Integer>> sizes = ReplicaEqualityTest.groupSizes();
    assertConvicted(
        Mutant.ENTRY_DECIDED_AS_ONE,
        () ->
            Comparison.regrouped(
                plans.next(random),
                sizes.next(random),
                Mutant.ENTRY_DECIDED_AS_ONE::replica,
                new Tally()));
  }

  @Test
  void aSoundModelIsAcquitted() {
    SEEDS.quick().forEach(ConvictionTest::checkSoundModel);
  }

  @Test
  @Tag("integration")
  void soundModelPassesOnRemainingSeeds() {
    SEEDS.remaining().forEach(ConvictionTest::checkSoundModel);
  }

  private static void checkSoundModel(long seed) {
    Random random = Generator.random(seed);

    Generator<Plan> plans = Plans.plans(24, List.of(Plans.NO_STEP_LIMIT));
    Generator<List<Disturbance>> scripts = ReplicaEqualityTest.disturbanceScripts();
    Generator<List<Integer>> sizes = ReplicaEqualityTest.groupSizes();
    Plan plan = plans.next(random);
    Comparison.withModel(plan, sound(), new Tally());
    Comparison.replicas(
        plan,
        List.of(scripts.next(random), scripts.next(random)),
        List.of(sound(), sound(), sound()),
        new Tally());
    Comparison.regrouped(plan, sizes.next(random), ConvictionTest::sound, new Tally());
  }

  private static Replica sound() {
    return new ModelReplica(new LogModel(), LogModel::new);
  }

  private static void assertConvicted(Enum<?> mutant, Runnable comparison) {
    for (int histories = 1; histories <= MAX_HISTORIES; histories++) {
      try {
        comparison.run();
      } catch (AssertionError convicted) {
        assertThat(convicted).hasMessageContaining("differ");
        return;
      }
    }
    fail(mutant + " was not convicted by " + MAX_HISTORIES + " histories");
  }
}
