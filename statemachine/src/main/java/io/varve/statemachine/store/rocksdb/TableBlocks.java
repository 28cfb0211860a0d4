package io.varve.statemachine.store.rocksdb;

import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.CorruptStoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongConsumer;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;
import org.rocksdb.Status;

/**
 * An SST file from an earlier release, without a whole-file checksum. It is checked by reading
 * every block, whose checksum RocksDB verifies. Filter blocks are skipped: a corrupt one changes no
 * result.
 */
record TableBlocks(Path path) implements CheckedFile {

  private static final int READAHEAD_BYTES = 256 << 10;

  /** The number of keys between progress reports. */
  private static final int KEYS = 1_024;

  @Override
  public void check(LongConsumer onRead) throws IOException {
    long bytes = Files.size(path);
    try (Options options = new Options();
        SstFileReader reader = new SstFileReader(options);
        ReadOptions reads =
            new ReadOptions()
                .setFillCache(false)
                .setTotalOrderSeek(true)
                .setReadaheadSize(READAHEAD_BYTES)) {
      open(reader);
      long bytesPerKey = 1 + bytes / Math.max(1, reader.getTableProperties().getNumEntries());
      try (SstFileReaderIterator keys = reader.newIterator(reads)) {
        long visited = 0;
        for (keys.seekToFirst(); keys.isValid(); keys.next()) {
          visited++;
          if (visited % KEYS == 0) {
            onRead.accept(KEYS * bytesPerKey);
          }
        }
        keys.status();
      }
    } catch (RocksDBException e) {
      throw new CorruptStoreException("cannot read " + path + ": " + e.getMessage(), e);
    }
  }

  private void open(SstFileReader reader) throws IOException, RocksDBException {
    try {
      reader.open(path.toString());
    } catch (RocksDBException e) {
      if (Column.is(e, Status.Code.IOError) && !Column.isDamage(e)) {
        throw new IOException("cannot open " + path + ": " + e.getMessage(), e);
      }
      throw e;
    }
  }
}
