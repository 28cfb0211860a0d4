package io.varve.node.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.LocalReplicator;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskSpaceMonitorTest {
  /** Far more than any real disk has, so that its free space does not matter. */
  private static final long UNIT = 1L << 54;

  @Test
  void cacheCountsAsFreeAndGetsHalfOfWhatTheStoreDoesNotNeed(@TempDir Path directory)
      throws IOException {
    try (LocalReplicator store = new LocalReplicator(directory, 10)) {
      DiskSpaceMonitor disk = new DiskSpaceMonitor(directory, 4 * UNIT, store.reader()::statistics);
      AtomicLong cacheBytes = new AtomicLong(11 * UNIT);
      disk.countAsFree(cacheBytes::get);

      assertThat(disk.look().level()).isEqualTo(DiskSpaceMonitor.Level.AMPLE);
      // The reserve and its margin take five units.
      assertThat(disk.cacheLimit() / UNIT).isEqualTo(3);
      assertThat(disk.snapshotBytes() / UNIT).isEqualTo(9);

      cacheBytes.set(3 * UNIT);
      assertThat(disk.look().level()).isEqualTo(DiskSpaceMonitor.Level.LOW);
      assertThat(disk.cacheLimit()).isZero();
    }
  }
}
