package io.varve.testing.nodes;

import java.lang.reflect.Field;
import java.util.concurrent.TimeUnit;

/**
 * Speeds up closing in-process nodes. Ratis's log writer notices a close only when a poll of its
 * queue times out, which takes a second and is not configurable.
 */
final class RaftLogPolling {
  private static final String WRITER =
      "org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogWorker";
  private static final long TIMEOUT_MILLIS = 50;

  private RaftLogPolling() {}

  /** Shortens the poll timeout for all nodes in this process. */
  static void shorten() {
    try {
      Object timeout = field(Class.forName(WRITER), "ONE_SECOND").get(null);
      field(timeout.getClass(), "unit").set(timeout, TimeUnit.MILLISECONDS);
      field(timeout.getClass(), "duration").set(timeout, TIMEOUT_MILLIS);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("incompatible Ratis version", e);
    }
  }

  private static Field field(Class<?> owner, String name) throws NoSuchFieldException {
    Field field = owner.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
