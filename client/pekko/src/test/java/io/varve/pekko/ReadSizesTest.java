package io.varve.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Event;
import io.varve.client.EventsPage;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How much a recovery reads, and how much of it at once. */
@Tag("integration")
class ReadSizesTest extends OnOneNode {

  /** Returns a client of the log that adds the number of events in each page to a list. */
  private VarveClient counting(List<Integer> pages) {
    return (VarveClient)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {VarveClient.class},
            (proxy, method, arguments) ->
                method.getName().equals("readPageAsync")
                    ? log.readPageAsync((ReadOptions) arguments[0])
                        .whenComplete(
                            (EventsPage page, Throwable failure) -> pages.add(page.events().size()))
                    : method.invoke(log, arguments));
  }

  @Test
  void pagesOfLargeEventsAreShort() {
    for (int i = 0; i < 50; i++) {
      log.append(NewEvent.builder("a", "Large").data(new byte[Payloads.MAX_BYTES]).build());
    }
    List<Integer> pages = new CopyOnWriteArrayList<>();

    var versions =
        Pages.after(counting(pages), "a", 0).map(Event::version).runWith(Sink.seq(), start(""));

    assertThat(Entity.await(versions.toCompletableFuture()))
        .isEqualTo(LongStream.rangeClosed(1, 50).boxed().toList());
    assertThat(pages).containsExactly(32, 8, 8, 2);
  }

  @Test
  void snapshotIsCheckedWithoutReadingTheEventsAfterIt() {
    ActorSystem system = start("");
    Entity entity = new Entity(system, "a");
    entity.persist(1);
    entity.snapshot();
    entity.persistEach(Collections.nCopies(1_000, 2));
    List<Integer> pages = new CopyOnWriteArrayList<>();

    var valid = new Snapshots(counting(pages), system).anyValid("a");

    assertThat(Entity.await(valid.toCompletableFuture())).isTrue();
    assertThat(pages).containsExactly(0);
  }
}
