package io.varve.pekko;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.AbstractActor.Receive;
import org.apache.pekko.actor.Actor;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import scala.PartialFunction;
import scala.reflect.ClassTag;
import scala.runtime.BoxedUnit;

/**
 * Lets one jar run on Pekko 1, which it is compiled against, and on Pekko 2. Implementing these
 * interfaces makes the compiler add the methods that Pekko 2 calls. The helpers avoid {@code
 * Props.create} and {@code ReceiveBuilder}, whose signatures differ.
 */
final class Pekko2 {
  interface Journal {
    CompletionStage<Iterable<Optional<Exception>>> doAsyncWriteMessages(
        Iterable<AtomicWrite> batch);

    CompletionStage<Long> doAsyncReadHighestSequenceNr(String persistenceId, long from);

    CompletionStage<Void> doAsyncReplayMessages(
        String persistenceId, long from, long to, long max, Consumer<PersistentRepr> entity);

    CompletionStage<Void> doAsyncDeleteMessagesTo(String persistenceId, long toSequenceNr);
  }

  interface SnapshotStore {
    CompletionStage<Optional<SelectedSnapshot>> doLoadAsync(
        String persistenceId, SnapshotSelectionCriteria criteria);

    CompletionStage<Void> doSaveAsync(SnapshotMetadata metadata, Object state);

    CompletionStage<Void> doDeleteAsync(SnapshotMetadata metadata);

    CompletionStage<Void> doDeleteAsync(String persistenceId, SnapshotSelectionCriteria criteria);
  }

  private Pekko2() {}

  static <A extends Actor> Props props(Class<A> type, Supplier<A> factory) {
    return Props.apply(factory::get, ClassTag.apply(type));
  }

  static Receive receive(Consumer<Object> handler) {
    return new Receive(
        PartialFunction.fromFunction(message -> {
          handler.accept(message);
          return BoxedUnit.UNIT;
        }));
  }
}
