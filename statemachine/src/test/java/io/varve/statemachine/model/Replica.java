package io.varve.statemachine.model;

import com.google.protobuf.ByteString;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.LogReader;
import java.util.List;

/** A copy of the log that applies Raft entries and survives restarts and kills. */
interface Replica extends AutoCloseable {

  /** Applies an entry that has a command. */
  List<AppendOutcome> apply(long term, long index, ByteString command);

  /** Advances past an entry internal to Ratis. */
  void advance(long term, long index);

  /** The newest applied Raft index; −1 = none. */
  long appliedIndex();

  /** Reads; valid until the next restart, kill or installation. */
  LogReader reader();

  /** Shuts down cleanly and restarts. */
  void restart();

  /** Simulates a kill, and restarts with only the flushed state. */
  void kill();

  /** Takes a snapshot of the applied state, replacing the previous one. */
  void takeSnapshot();

  /** Throws its own store away and starts from another replica's newest snapshot. */
  void install(Replica other);

  /**
   * Everything it holds, to be compared with another replica of the same kind.
   *
   * @param withIndex whether the applied index and term count
   */
  Object state(boolean withIndex);

  @Override
  void close();
}
