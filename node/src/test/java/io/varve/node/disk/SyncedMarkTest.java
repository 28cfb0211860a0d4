package io.varve.node.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SyncedMarkTest {

  @TempDir Path directory;

  @Test
  void markSurvivesReopen() throws IOException {
    assertThat(stored()).isEqualTo(SyncedMark.NONE);
    for (long index : new long[] {3, 4, 1_000_000}) {
      try (SyncedMark mark = SyncedMark.open(file())) {
        mark.follow(() -> index);
      }
      assertThat(stored()).isEqualTo(index);
    }
  }

  @Test
  void tornWriteLeavesOldOrNewValue() throws IOException {
    try (SyncedMark mark = SyncedMark.open(file())) {
      mark.follow(() -> 7);
      byte[] seven = Files.readAllBytes(file());
      mark.follow(() -> 8);
      byte[] eight = Files.readAllBytes(file());
      for (int cut = 0; cut < eight.length; cut++) {
        if (cut >= seven.length || eight[cut] == seven[cut]) {
          continue;
        }
        byte[] torn = Arrays.copyOf(eight, eight.length);
        System.arraycopy(seven, cut, torn, cut, seven.length - cut);
        Path copy = directory.resolve("torn");
        Files.write(copy, torn);
        try (SyncedMark found = SyncedMark.open(copy)) {
          assertThat(found.index()).isIn(7L, 8L);
        }
      }
    }
  }

  @Test
  void loweredMarkRisesOnlyAfterTruncationCompletes() throws IOException {
    try (SyncedMark mark = SyncedMark.open(file())) {
      mark.follow(() -> 100);
      mark.lowerBelow(91);
      assertThat(stored()).isEqualTo(90);

      // Ratis has not truncated yet, so its synced index still covers the old entries.
      mark.follow(() -> 100);
      assertThat(stored()).isEqualTo(90);

      mark.follow(() -> 90);
      mark.follow(() -> 95);
      assertThat(stored()).isEqualTo(95);
    }
  }

  @Test
  void resetClearsMark() throws IOException {
    try (SyncedMark mark = SyncedMark.open(file())) {
      mark.follow(() -> 100);
      mark.reset();
    }
    assertThat(stored()).isEqualTo(SyncedMark.NONE);
  }

  private Path file() {
    return directory.resolve("raft-synced");
  }

  private long stored() throws IOException {
    try (SyncedMark mark = SyncedMark.open(file())) {
      return mark.index();
    }
  }
}
