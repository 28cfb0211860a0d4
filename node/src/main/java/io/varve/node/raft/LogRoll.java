package io.varve.node.raft;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.util.AutoCloseableLock;

/**
 * Closes the file that the Raft log is written to. Ratis deletes only closed files, and closes one
 * only when it is full or the term changes.
 */
final class LogRoll {
  private static final Pattern FILE = Pattern.compile("log_(?:inprogress_)?(\\d+)");

  private LogRoll() {}

  /** Returns the newest index that is in a closed file now. */
  static long roll(RaftLog log) {
    AutoCloseableLock lock = ((SegmentedRaftLog) log).writeLock();
    try (lock) {
      Object cache = field(log, "cache");
      LogSegment open = (LogSegment) method(cache, "getOpenSegment").invoke(cache);
      if (open != null && (int) method(open, "numOfEntries").invoke(open) > 0) {
        Object worker = field(log, "fileLogWorker");
        // The next entry opens the next segment. Ratis would keep an empty one across a snapshot
        // installation, and then reject every entry because of the gap.
        method(cache, "rollOpenSegment", boolean.class).invoke(cache, false);
        method(worker, "closeLogSegment", LogSegment.class).invoke(worker, open);
      }
      return log.getNextIndex() - 1;
    } catch (InvocationTargetException e) {
      throw new IllegalStateException("the Raft log's file cannot be closed", e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("this is not the Ratis that Varve was built for", e);
    }
  }

  /** Whether a file is one of the Raft log that begins at or before an index. */
  static boolean beginsBy(Path file, long index) {
    Matcher name = FILE.matcher(file.getFileName().toString());
    return name.lookingAt() && Long.parseLong(name.group(1)) <= index;
  }

  private static Object field(Object of, String name) throws ReflectiveOperationException {
    Field field = of.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(of);
  }

  private static Method method(Object of, String name, Class<?>... parameters)
      throws ReflectiveOperationException {
    Method method = of.getClass().getDeclaredMethod(name, parameters);
    method.setAccessible(true);
    return method;
  }
}
