package io.varve.peers;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One kind of operation on etcd, Kafka or Varve. */
interface Workload {

  /** Called before each run, while no operation is in flight. */
  default void prepare() throws InterruptedException {}

  /**
   * Starts one operation. A slot has at most one in flight.
   *
   * @param done called once: with the failure, or with null on another thread after a success
   */
  void start(int slot, Consumer<@Nullable Throwable> done);
}
