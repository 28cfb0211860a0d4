package io.varve.testing;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;

/**
 * Searches for markers in all files under a directory, including the decompressed rows of RocksDB's
 * SST files.
 */
public final class ByteSearch {

  private ByteSearch() {}

  /** Returns a unique, incompressible string. */
  public static String marker(RandomGenerator random) {
    byte[] bytes = new byte[18];
    random.nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes).replaceAll("[+/]", "x");
  }

  /**
   * Returns the files that contain a marker's suffix. Only the suffix is matched because SST keys
   * are prefix-compressed.
   */
  public static List<String> filesWith(Path directory, String... markers) throws IOException {
    List<String> ends =
        Stream.of(markers).map(marker -> marker.substring(marker.length() - 12)).toList();
    List<String> found = new ArrayList<>();
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            try {
              if (has(Files.readAllBytes(file), ends)
                  || (file.toString().endsWith(".sst") && rowHas(file, ends))) {
                found.add(directory.relativize(file).toString());
              }
            } catch (NoSuchFileException deleted) {
              // A running node deleted the file.
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException failure)
              throws IOException {
            return failure instanceof NoSuchFileException
                ? FileVisitResult.CONTINUE
                : super.visitFileFailed(file, failure);
          }
        });
    return found;
  }

  private static boolean rowHas(Path table, List<String> texts) throws IOException {
    try (Options options = new Options();
        ReadOptions reads = new ReadOptions();
        SstFileReader reader = new SstFileReader(options)) {
      openOnceComplete(reader, table);
      try (SstFileReaderIterator rows = reader.newIterator(reads)) {
        for (rows.seekToFirst(); rows.isValid(); rows.next()) {
          if (has(rows.key(), texts) || has(rows.value(), texts)) {
            return true;
          }
        }
        return false;
      }
    }
  }

  /** A running node may still be writing the table, or may delete it. */
  private static void openOnceComplete(SstFileReader reader, Path table)
      throws NoSuchFileException {
    AtomicBoolean opened = new AtomicBoolean();
    Eventually.holds(
        table + " to be a complete table",
        () -> {
          try {
            reader.open(table.toString());
            opened.set(true);
            return true;
          } catch (RocksDBException incomplete) {
            return !Files.exists(table);
          }
        });
    if (!opened.get()) {
      throw new NoSuchFileException(table.toString());
    }
  }

  private static boolean has(byte[] bytes, List<String> texts) {
    return texts.stream().anyMatch(new String(bytes, StandardCharsets.ISO_8859_1)::contains);
  }
}
