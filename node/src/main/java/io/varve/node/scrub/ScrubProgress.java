package io.varve.node.scrub;

import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Properties;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The scrub's progress, persisted because a pass may span restarts. Times are epoch milliseconds.
 *
 * @param begunMillis the start of the current or last pass; 0 = none
 * @param doneMillis that pass has checked all files modified before this time
 * @param wholeMillis the end of the last complete pass; 0 = none
 */
record ScrubProgress(long begunMillis, long doneMillis, long wholeMillis) {

  private static final Logger LOG = LoggerFactory.getLogger(ScrubProgress.class);

  static final ScrubProgress NONE = new ScrubProgress(0, 0, 0);

  /** Returns {@link #NONE} if the file is missing or unreadable. */
  static ScrubProgress load(Path file) {
    Properties values = new Properties();
    try (Reader reader = Files.newBufferedReader(file)) {
      values.load(reader);
      return new ScrubProgress(
          Long.parseLong(values.getProperty("begun")),
          Long.parseLong(values.getProperty("done")),
          Long.parseLong(values.getProperty("whole")));
    } catch (NoSuchFileException e) {
      return NONE;
    } catch (IOException | IllegalArgumentException e) {
      LOG.warn("Cannot read {}: the scrub starts over", file, e);
      return NONE;
    }
  }

  /** Saves the progress. A failure, as on a full disk, only causes some files to be read again. */
  void store(Path file) {
    try {
      FileTrees.write(
          file, "begun=" + begunMillis + "\ndone=" + doneMillis + "\nwhole=" + wholeMillis + "\n");
    } catch (UncheckedIOException e) {
      LOG.debug("cannot write {}", file, e);
    }
  }

  boolean isUnderWay() {
    return begunMillis > wholeMillis;
  }

  ScrubProgress begin(long nowMillis) {
    return new ScrubProgress(Math.max(nowMillis, wholeMillis + 1), 0, wholeMillis);
  }

  ScrubProgress through(long changedMillis) {
    return new ScrubProgress(begunMillis, changedMillis, wholeMillis);
  }

  ScrubProgress end(long nowMillis) {
    return new ScrubProgress(begunMillis, doneMillis, Math.max(nowMillis, begunMillis));
  }
}
