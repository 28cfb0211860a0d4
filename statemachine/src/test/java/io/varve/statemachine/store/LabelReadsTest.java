package io.varve.statemachine.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.store.rocksdb.Batch;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LabelReadsTest {

  private static final int LABELS = 6;
  private static final int POSITIONS = 400;

  @TempDir private Path directory;

  /** Reuses one reader for all lists and both directions, so that seeks start anywhere. */
  @Test
  void floorAndCeilingMatchASortedSet() {
    SplittableRandom random = new SplittableRandom(5);
    List<NavigableSet<Long>> lists = new ArrayList<>();
    try (LogStore store = LogStore.open(directory, StoreOptions.defaults())) {
      for (int label = 0; label <= LABELS; label++) {
        lists.add(new TreeSet<>());
      }
      for (int part = 0; part < 4; part++) {
        fill(store, random, lists, part);
        if (part < 3) {
          Batch batch = new Batch();
          store.labels().putTails(batch, 1 + 6 * part);
          store.write(batch);
          store.labels().forgetTails();
        }
        if (part < 2) {
          store.flush(); // Two files, a memtable and the tails to merge.
        }
      }
      try (LabelReads reads = new LabelReads(store.defaultLog())) {
        for (int i = 0; i < 20_000; i++) {
          int label = random.nextInt(1, LABELS + 1);
          long bound = random.nextLong(-1, POSITIONS + 2);
          Long floor = lists.get(label).floor(bound);
          Long ceiling = lists.get(label).ceiling(bound);
          if (bound >= 0 && random.nextBoolean()) {
            assertThat(reads.floor(label, bound)).isEqualTo(floor == null ? 0 : floor);
          } else if (bound >= 0) {
            assertThat(reads.ceiling(label, bound)).isEqualTo(ceiling == null ? 0 : ceiling);
          }
        }
        assertThat(reads.floor(1, Long.MAX_VALUE)).isEqualTo(lists.get(1).last());
        assertThat(reads.floor(99, Long.MAX_VALUE)).isZero();
        assertThat(reads.ceiling(99, 1)).isZero();
      }
    }
  }

  private static void fill(
      LogStore store, SplittableRandom random, List<NavigableSet<Long>> lists, int part) {
    for (long position = 1L + part * POSITIONS / 4;
        position <= (part + 1) * POSITIONS / 4;
        position++) {
      for (int label = 1; label <= LABELS; label++) {
        // Label 1 has nearly every position, label 6 hardly any.
        if (random.nextInt(LABELS + 1) >= label) {
          store.labels().add(label, position);
          lists.get(label).add(position);
        }
      }
    }
  }
}
