package io.varve.statemachine.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import java.util.List;
import java.util.Random;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.GenerationMode;
import net.jqwik.api.Property;
import net.jqwik.api.RandomGenerator;

/**
 * The properties' comparisons find every seeded bug, within no more histories than a run of the
 * properties tries, and find nothing in sound models. Seeds are fixed: this is about the
 * comparisons and the generators, and must not depend on luck.
 */
class ConvictionTest {

  /** No more than the properties' own number of tries in CI. */
  private static final int MAX_HISTORIES = 50;

  private final Random random = new Random(20261121);

  @Property(generation = GenerationMode.EXHAUSTIVE, edgeCases = EdgeCasesMode.NONE)
  void everyMutantOfTheSemanticsIsConvicted(@ForAll Mutant mutant) {
    RandomGenerator<Plan> plans = generator(Plans.plans(40, List.of(Plans.NO_STEP_LIMIT)));
    assertConvicted(
        mutant,
        () -> Comparison.withModel(plans.next(random).value(), mutant.replica(), new Tally()));
  }

  @Property(generation = GenerationMode.EXHAUSTIVE, edgeCases = EdgeCasesMode.NONE)
  void everyMutantReplicaIsConvicted(@ForAll ReplicaMutant mutant) {
    RandomGenerator<Plan> plans = generator(Plans.plans(24, List.of(Plans.NO_STEP_LIMIT)));
    RandomGenerator<List<Disturbance>> scripts =
        generator(ReplicaEqualityTest.disturbanceScripts());
    assertConvicted(
        mutant,
        () ->
            Comparison.replicas(
                plans.next(random).value(),
                List.of(scripts.next(random).value(), scripts.next(random).value()),
                List.of(mutant.replica(), mutant.replica(), mutant.replica()),
                new Tally()));
  }

  @Example
  void aDecisionThatDependsOnTheEntryIsConvicted() {
    RandomGenerator<Plan> plans = generator(Plans.plans(24, List.of(Plans.NO_STEP_LIMIT)));
    RandomGenerator<List<Integer>> sizes = generator(ReplicaEqualityTest.groupSizes());
    assertConvicted(
        Mutant.ENTRY_DECIDED_AS_ONE,
        () ->
            Comparison.regrouped(
                plans.next(random).value(),
                sizes.next(random).value(),
                Mutant.ENTRY_DECIDED_AS_ONE::replica,
                new Tally()));
  }

  @Example
  void aSoundModelIsAcquitted() {
    RandomGenerator<Plan> plans = generator(Plans.plans(24, List.of(Plans.NO_STEP_LIMIT)));
    RandomGenerator<List<Disturbance>> scripts =
        generator(ReplicaEqualityTest.disturbanceScripts());
    RandomGenerator<List<Integer>> sizes = generator(ReplicaEqualityTest.groupSizes());
    for (int i = 0; i < 20; i++) {
      Plan plan = plans.next(random).value();
      Comparison.withModel(plan, sound(), new Tally());
      Comparison.replicas(
          plan,
          List.of(scripts.next(random).value(), scripts.next(random).value()),
          List.of(sound(), sound(), sound()),
          new Tally());
      Comparison.regrouped(plan, sizes.next(random).value(), ConvictionTest::sound, new Tally());
    }
  }

  private static Replica sound() {
    return new ModelReplica(new LogModel(), LogModel::new);
  }

  private static <T> RandomGenerator<T> generator(Arbitrary<T> arbitrary) {
    return arbitrary.generator(1000, false);
  }

  private static void assertConvicted(Enum<?> mutant, Runnable comparison) {
    for (int histories = 1; histories <= MAX_HISTORIES; histories++) {
      try {
        comparison.run();
      } catch (AssertionError convicted) {
        assertThat(convicted).hasMessageContaining("differ");
        System.out.println(mutant + " convicted by history " + histories);
        return;
      }
    }
    fail(mutant + " was not convicted by " + MAX_HISTORIES + " histories");
  }
}
