package io.varve.tls;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A value that is reloaded when its files change. If they are invalid, as between writing a
 * certificate and its key, the old value is kept. Thread-safe.
 */
final class ReloadingValue<T> {
  private static final Logger LOG = LoggerFactory.getLogger(ReloadingValue.class);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** Reads the files. */
  interface Loader<T> {
    T load() throws IOException;
  }

  private final List<Path> files;
  private final Loader<T> loader;
  private List<String> contents;
  private T value;
  private long lookedNanos = System.nanoTime();

  /** Throws {@link UncheckedIOException} if the initial load fails. */
  ReloadingValue(List<Path> files, Loader<T> loader) {
    this.files = files;
    this.loader = loader;
    this.contents = contents();
    try {
      this.value = loader.load();
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  synchronized T get() {
    if (System.nanoTime() - lookedNanos > POLL_NANOS) {
      lookedNanos = System.nanoTime();
      List<String> now = contents();
      if (!now.equals(contents)) {
        contents = now;
        try {
          value = loader.load();
          LOG.info("Reloaded {}", files);
        } catch (IOException e) {
          LOG.warn("Cannot reload TLS files, keeping the previous ones: {}", e.getMessage());
        }
      }
    }
    return value;
  }

  /**
   * Contents are compared, because modification times miss a swapped symlink or a copy that
   * preserves its time.
   */
  private List<String> contents() {
    List<String> all = new ArrayList<>();
    for (Path file : files) {
      try {
        all.add(Files.readString(file, StandardCharsets.ISO_8859_1));
      } catch (IOException e) {
        all.add(e.toString());
      }
    }
    return all;
  }
}
