package io.varve.statemachine.store.rocksdb;

import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.scrub.FileChecksum;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;

/** Lists the live SST files of an open store, for checksum verification. */
public final class StoreFiles {

  private StoreFiles() {}

  public static List<CheckedFile> of(RocksDB db) {
    List<CheckedFile> files = new ArrayList<>();
    for (LiveFileMetaData table : db.getLiveFilesMetaData()) {
      Path path = Path.of(table.path(), table.fileName());
      byte[] checksum = table.fileChecksum();
      files.add(
          checksum.length == Integer.BYTES
              ? new FileChecksum(
                  path, table.size(), Integer.toUnsignedLong(ByteBuffer.wrap(checksum).getInt()))
              : new TableBlocks(path));
    }
    return files;
  }
}
