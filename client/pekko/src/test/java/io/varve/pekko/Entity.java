package io.varve.pekko;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.varve.testing.Eventually;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.DeleteSnapshotsFailure;
import org.apache.pekko.persistence.DeleteSnapshotsSuccess;
import org.apache.pekko.persistence.RecoveryCompleted;
import org.apache.pekko.persistence.RuntimePluginConfig;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SnapshotOffer;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.journal.Tagged;
import scala.Option;

/** One incarnation of a persistent actor whose state is the text of its events. */
final class Entity {
  private record Call(BiConsumer<Actor, Runnable> work, CompletableFuture<String> state) {}

  private final CompletableFuture<String> failed = new CompletableFuture<>();
  private final ActorRef actor;

  Entity(ActorSystem system, String id) {
    this(system, id, "varve.pekko", ConfigFactory.empty());
  }

  /** Uses the plugins of a block that only {@code plugins} may have. */
  Entity(ActorSystem system, String id, String block, Config plugins) {
    actor =
        system.actorOf(
            Props.create(
                Actor.class,
                () -> plugins.isEmpty() ? new Actor(id, failed) : withPlugins(id, block, plugins)));
  }

  private Actor withPlugins(String id, String block, Config plugins) {
    class Configured extends Actor implements RuntimePluginConfig {
      Configured() {
        super(id, failed);
      }

      @Override
      public String journalPluginId() {
        return block + ".journal";
      }

      @Override
      public String snapshotPluginId() {
        return block + ".snapshot";
      }

      @Override
      public Config journalPluginConfig() {
        return plugins;
      }

      @Override
      public Config snapshotPluginConfig() {
        return plugins;
      }
    }
    return new Configured();
  }

  String state() {
    return await(call((self, done) -> done.run()));
  }

  long lastSequenceNr() {
    AtomicLong sequenceNr = new AtomicLong();
    await(
        call((self, done) -> {
          sequenceNr.set(self.lastSequenceNr());
          done.run();
        }));
    return sequenceNr.get();
  }

  /** Persists the events atomically, and returns the state. */
  String persist(Object... events) {
    return await(persistAsync(events));
  }

  CompletableFuture<String> persistAsync(Object... events) {
    return call((self, done) -> {
      self.persistAll(List.of(events), self::apply);
      self.defer("", deferred -> done.run());
    });
  }

  /** Persists the events in batches of separate writes. */
  String persistEach(List<?> events) {
    return await(
        call((self, done) -> {
          events.forEach(event -> self.persistAsync(event, self::apply));
          self.deferAsync("", deferred -> done.run());
        }));
  }

  /** Saves a snapshot, and returns its sequence number. */
  long snapshot() {
    AtomicLong sequenceNr = new AtomicLong();
    await(
        call((self, done) -> {
          sequenceNr.set(self.snapshotSequenceNr());
          self.waiting.add(done);
          self.saveSnapshot(self.state.toString());
        }));
    return sequenceNr.get();
  }

  /** Persists events that the journal rejects. Their handler never runs. */
  void persistRejected(Object... events) {
    await(
        call((self, done) -> {
          self.persistAll(List.of(events), self::apply);
          done.run();
        }));
  }

  void stop() {
    actor.tell(PoisonPill.getInstance(), ActorRef.noSender());
  }

  void deleteSnapshots(long upTo) {
    deleteSnapshots(0, upTo);
  }

  void deleteSnapshots(long from, long upTo) {
    await(
        call((self, done) -> {
          self.waiting.add(done);
          self.deleteSnapshots(new SnapshotSelectionCriteria(upTo, Long.MAX_VALUE, from, 0));
        }));
  }

  void deleteEvents(long upTo) {
    await(deleteEventsAsync(upTo));
  }

  CompletableFuture<String> deleteEventsAsync(long upTo) {
    return call((self, done) -> {
      self.waiting.add(done);
      self.deleteMessages(upTo);
    });
  }

  /** Deletes all events and snapshots, without waiting between the two. */
  void deleteAll() {
    await(
        call((self, done) -> {
          self.waiting.add(() -> {});
          self.waiting.add(done);
          self.deleteMessages(self.lastSequenceNr());
          self.deleteSnapshots(SnapshotSelectionCriteria.latest());
        }));
  }

  private CompletableFuture<String> call(BiConsumer<Actor, Runnable> work) {
    Call call = new Call(work, new CompletableFuture<>());
    actor.tell(call, ActorRef.noSender());
    return call.state().applyToEither(failed, state -> state);
  }

  /** Waits for a result, and throws its own failure. */
  static <T> T await(CompletableFuture<T> result) {
    try {
      return result.orTimeout(Eventually.TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  private static class Actor extends AbstractPersistentActor {
    final StringBuilder state = new StringBuilder();
    final Queue<Runnable> waiting = new ArrayDeque<>();
    private final String id;
    private final CompletableFuture<String> failed;

    Actor(String id, CompletableFuture<String> failed) {
      this.id = id;
      this.failed = failed;
    }

    @Override
    public String persistenceId() {
      return id;
    }

    void apply(Object event) {
      state.append(event instanceof Tagged tagged ? tagged.payload() : event);
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder()
          .match(SnapshotOffer.class, offer -> apply(offer.snapshot()))
          .match(RecoveryCompleted.class, completed -> {})
          .matchAny(this::apply)
          .build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(
              Call.class,
              call -> call.work().accept(this, () -> call.state().complete(state.toString())))
          .match(SaveSnapshotSuccess.class, success -> waiting.remove().run())
          .match(DeleteSnapshotsSuccess.class, success -> waiting.remove().run())
          .match(DeleteMessagesSuccess.class, success -> waiting.remove().run())
          .match(SaveSnapshotFailure.class, f -> failed.completeExceptionally(f.cause()))
          .match(DeleteSnapshotsFailure.class, f -> failed.completeExceptionally(f.cause()))
          .match(DeleteMessagesFailure.class, f -> failed.completeExceptionally(f.cause()))
          .build();
    }

    @Override
    public void onRecoveryFailure(Throwable cause, Option<Object> event) {
      failed.completeExceptionally(cause);
    }

    @Override
    public void onPersistFailure(Throwable cause, Object event, long sequenceNr) {
      failed.completeExceptionally(cause);
    }
  }
}
