package io.varve.statemachine.store.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.store.LogStore;
import io.varve.statemachine.store.rocksdb.Batch;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogSizesTest {

  @Test
  void largeEventsAmongAnotherLogsSmallOnesCountFullyAndOnce(@TempDir Path directory) {
    LogSizes sizes = new LogSizes();
    Random random = new Random(1);
    byte[] large = new byte[100_000];
    try (LogStore store = LogStore.open(directory, StoreOptions.defaults())) {
      for (long position = 1; position <= 50; position++) {
        Batch batch = new Batch();
        random.nextBytes(large);
        store.log(1).events().put(batch, position, large.length).write(large);
        for (int i = 0; i < 100; i++) {
          store.log(2).events().put(batch, position * 100 + i, 1).writeByte(0);
        }
        store.write(batch);
        if (position == 30) {
          store.flush();
        }

        assertThat(sizes.bytes(store.log(1))).isBetween(position * 95_000, position * 105_000);
      }
      assertThat(sizes.bytes(store.log(2))).isLessThan(200_000);
    }
  }
}
