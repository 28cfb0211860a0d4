package io.varve.statemachine.store.rocksdb;

import io.varve.statemachine.StoreException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/**
 * Loads RocksDB's native library without leaving a copy behind. A distribution has it on {@code
 * java.library.path}; otherwise it is unpacked, loaded and deleted immediately. RocksDB's own
 * loader deletes its copy only on exit, so every killed process would leak one.
 */
public final class NativeLibrary {

  private static final String INSTALLED = Environment.getJniLibraryName("rocksdb");
  private static final String PACKED = Environment.getJniLibraryFileName("rocksdb");

  /** The file name that {@link RocksDB#loadLibrary(List)} expects, which has "jni" twice. */
  private static final String UNPACKED = Environment.getJniLibraryFileName("rocksdbjni");

  private static boolean loaded;

  private NativeLibrary() {}

  /** Loads the library once per process, unpacking it into the temporary directory if needed. */
  public static synchronized void load() {
    if (!loaded && !isInstalled()) {
      unpackInTemporaryDirectory("");
    }
    loaded = true;
  }

  /**
   * Loads the library once per process.
   *
   * @param directory where to unpack it if it is not installed; if that fails, as with noexec, the
   *     temporary directory is tried. A file left here by a kill is replaced at the next start
   * @throws StoreException if the library cannot be loaded
   */
  public static synchronized void load(Path directory) {
    if (!loaded && !isInstalled()) {
      try {
        unpack(directory);
      } catch (IOException | UnsatisfiedLinkError e) {
        unpackInTemporaryDirectory(e + "; ");
      }
    }
    loaded = true;
  }

  @SuppressWarnings("restricted") // The launcher enables native access.
  private static boolean isInstalled() {
    try {
      System.loadLibrary(INSTALLED);
    } catch (UnsatisfiedLinkError e) {
      return false;
    }
    RocksDB.loadLibrary(); // Finds the library just loaded.
    return true;
  }

  private static void unpackInTemporaryDirectory(String before) {
    try {
      Path directory = Files.createTempDirectory("varve");
      try {
        unpack(directory);
      } finally {
        delete(directory);
      }
    } catch (IOException | UnsatisfiedLinkError e) {
      throw new StoreException(
          "RocksDB's native library cannot be loaded: "
              + before
              + e
              + ". Put it in a directory of java.library.path, or make the data directory or the"
              + " temporary directory (java.io.tmpdir) writable and not mounted noexec",
          e);
    }
  }

  private static void unpack(Path directory) throws IOException {
    Path file = directory.resolve(UNPACKED);
    try (InputStream packed = RocksDB.class.getClassLoader().getResourceAsStream(PACKED)) {
      if (packed == null) {
        throw new FileNotFoundException(PACKED + " is not in RocksDB's jar");
      }
      Files.copy(packed, file, StandardCopyOption.REPLACE_EXISTING);
      RocksDB.loadLibrary(List.of(directory.toString()));
    } finally {
      delete(file);
    }
  }

  /** Deletes a file now, or on exit where a loaded library cannot be deleted (Windows). */
  private static void delete(Path path) {
    if (!path.toFile().delete()) {
      path.toFile().deleteOnExit();
    }
  }
}
