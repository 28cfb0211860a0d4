package io.varve.faults.whole;

import io.varve.proto.replicated.v1.ChangeIndexes;
import io.varve.proto.v1.Rule;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;

/** The nodes that a history runs on. */
interface Deployment {
  /** So small that a source outgrows its share after about twenty events. */
  int HISTORY_CACHE_BYTES = 128 << 10;

  /** The client addresses, separated by commas. */
  String target();

  List<Path> dataDirectories();

  /** The configuration file of the first node. */
  Path configFile() throws IOException;

  /** Starts all nodes and waits until they are ready. */
  void start();

  void stop();

  /** Deletes the data of the stopped nodes. */
  void wipe();

  /** Causes a fault and ends it. Clients may be calling meanwhile. */
  void disturb(SplittableRandom random);

  /** Applies a rule once, as if it were this time. Returns false if the nodes cannot. */
  default boolean expireAt(Instant time, String log, Rule rule) {
    return false;
  }

  /** Applies a change with its small step, if the nodes can. */
  default void stepIndexes(ChangeIndexes.Builder change) {}

  /** Lets the nodes build and drop indexes by themselves during an action. */
  default void withIndexJob(Runnable action) {
    action.run();
  }
}
