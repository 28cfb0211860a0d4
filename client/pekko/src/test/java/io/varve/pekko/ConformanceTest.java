package io.varve.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.persistence.CapabilityFlag;
import org.apache.pekko.persistence.japi.journal.JavaJournalSpec;
import org.apache.pekko.persistence.japi.snapshot.JavaSnapshotStoreSpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.scalatest.Args;
import org.scalatest.ConfigMap$;
import org.scalatest.Filter;
import org.scalatest.Filter$;
import org.scalatest.Stopper;
import org.scalatest.Stopper$;
import org.scalatest.Suite;
import org.scalatest.Tracker;
import org.scalatest.events.Event;
import org.scalatest.events.Ordinal;
import org.scalatest.events.TestFailed;
import org.scalatest.events.TestSucceeded;
import scala.Option;
import scala.collection.immutable.Set$;

/** Runs Pekko's own suites, with every optional capability. */
@Tag("integration")
class ConformanceTest extends OnOneNode {
  private Config suiteConfig() {
    return config(
        """
        pekko.loggers = [org.apache.pekko.testkit.TestEventListener]
        pekko.test { single-expect-default = 30s, filter-leeway = 30s }
        """);
  }

  @Test
  void journalSuitePasses() throws ReflectiveOperationException {
    assertPasses(
        17,
        new JavaJournalSpec(suiteConfig()) {
          @Override
          public CapabilityFlag supportsMetadata() {
            return CapabilityFlag.on();
          }
        });
  }

  @Test
  void snapshotStoreSuitePasses() throws ReflectiveOperationException {
    assertPasses(
        13,
        new JavaSnapshotStoreSpec(suiteConfig()) {
          @Override
          public CapabilityFlag supportsMetadata() {
            return CapabilityFlag.on();
          }
        });
  }

  private static void assertPasses(int tests, Suite suite) throws ReflectiveOperationException {
    List<Event> events = new CopyOnWriteArrayList<>();
    // These two defaults are named by a Java keyword.
    var filter = (Filter) Filter$.class.getMethod("default").invoke(Filter$.MODULE$);
    var stopper = (Stopper) Stopper$.class.getMethod("default").invoke(Stopper$.MODULE$);
    Args args =
        new Args(
            events::add,
            stopper,
            filter,
            ConfigMap$.MODULE$.empty(),
            Option.empty(),
            new Tracker(new Ordinal(0)),
            Set$.MODULE$.empty(),
            false,
            Option.empty(),
            Option.empty());

    suite.run(Option.empty(), args).waitUntilCompleted();

    assertThat(events).filteredOn(TestFailed.class::isInstance).isEmpty();
    assertThat(events).filteredOn(TestSucceeded.class::isInstance).hasSize(tests);
  }
}
