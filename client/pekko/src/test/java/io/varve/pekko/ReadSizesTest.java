package io.varve.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Event;
import io.varve.client.LatestOptions;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How much a recovery reads, and how much of it at once. */
@Tag("integration")
class ReadSizesTest extends OnOneNode {

  /** Returns a client that adds the number of events in each page, of any log, to a list. */
  private VarveClient counting(VarveClient client, List<Integer> pages) {
    return (VarveClient)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {VarveClient.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "log" -> counting(client.log((String) arguments[0]), pages);
                  case "readPageAsync" ->
                      client
                          .readPageAsync((ReadOptions) arguments[0])
                          .whenComplete((page, failure) -> pages.add(page.events().size()));
                  case "readLatestPageAsync" ->
                      client
                          .readLatestPageAsync((LatestOptions) arguments[0])
                          .whenComplete((page, failure) -> pages.add(page.events().size()));
                  default -> method.invoke(client, arguments);
                });
  }

  @Test
  void pagesOfLargeEventsAreShort() {
    for (int i = 0; i < 82; i++) {
      log.append(NewEvent.builder("a", "Large").data(new byte[Payloads.MAX_BYTES]).build());
    }
    List<Integer> pages = new CopyOnWriteArrayList<>();

    var versions =
        Pages.events(counting(log, pages)::readPageAsync, Pages.after("a", 0))
            .map(Event::version)
            .runWith(Sink.seq(), start(""));

    assertThat(Entity.await(versions.toCompletableFuture()))
        .isEqualTo(LongStream.rangeClosed(1, 82).boxed().toList());
    assertThat(pages).containsExactly(64, 8, 8, 2);
  }

  @Test
  void snapshotIsCheckedWithoutReadingTheEventsAfterIt() {
    ActorSystem system = start("");
    Entity entity = new Entity(system, "a");
    entity.persist(1);
    entity.snapshot();
    entity.persistEach(Collections.nCopies(1_000, 2));
    List<Integer> pages = new CopyOnWriteArrayList<>();

    var loaded =
        new Store(system, counting(log, pages), snapshots.logName())
            .loadSnapshot("a", SnapshotSelectionCriteria.latest());

    assertThat(Entity.await(loaded)).isPresent();
    assertThat(pages).containsExactly(1, 0, 0);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "true, false", "true, true"})
  void deletionOfASnapshotReadsAsMuchAtAnyAge(boolean allEarlier, boolean untilATime) {
    List<Integer> pages = new CopyOnWriteArrayList<>();
    Store store = new Store(start(""), counting(log, pages), snapshots.logName());

    for (int newest = 2; newest < 40; newest++) {
      store.saveSnapshot(SnapshotMetadata.apply("a", newest, 0), "state").join();
      pages.clear();
      store
          .deleteSnapshots(
              "a",
              new SnapshotSelectionCriteria(
                  newest - 1, untilATime ? 1 : Long.MAX_VALUE, allEarlier ? 0 : newest - 1, 0))
          .join();
    }

    assertThat(pages).containsExactly(1, 4);
  }
}
