package io.varve.statemachine.store.rocksdb;

import java.lang.reflect.Constructor;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Stream;
import org.rocksdb.DBOptions;
import org.rocksdb.MutableDBOptions;

/**
 * All reflective access to RocksDB. It is resolved when a store is opened, so that an incompatible
 * library fails at start-up and not in the middle of a purge.
 *
 * @param rollManifest makes RocksDB start a new manifest at every change of its files
 * @param keepManifest restores RocksDB's default limits for the manifest
 */
public record RocksDbInternals(MutableDBOptions rollManifest, MutableDBOptions keepManifest) {
  private static final String MAX_SIZE = "max_manifest_file_size";
  private static final String MAX_GROWTH = "max_manifest_space_amp_pct";

  /**
   * Resolves all internals. The native library must be loaded.
   *
   * @throws LinkageError if the library lacks one of them
   */
  public static RocksDbInternals resolve() {
    return new RocksDbInternals(
        options(Map.of(MAX_SIZE, "1", MAX_GROWTH, "0")),
        options(Map.of(MAX_SIZE, Long.toString(1L << 30), MAX_GROWTH, "500")));
  }

  /** Builds options for which the Java API has no setter, if the native library can parse them. */
  static MutableDBOptions options(Map<String, String> values) {
    Properties properties = new Properties();
    properties.putAll(values);
    String incompatible = "this is not the RocksDB that Varve was built for";
    try (DBOptions parsed = DBOptions.getDBOptionsFromProps(properties)) {
      if (parsed == null) {
        throw new LinkageError(incompatible + ": it rejects " + values);
      }
      Constructor<MutableDBOptions> named =
          MutableDBOptions.class.getDeclaredConstructor(String[].class, String[].class);
      named.setAccessible(true);
      String[] names = values.keySet().toArray(String[]::new);
      return named.newInstance(names, Stream.of(names).map(values::get).toArray(String[]::new));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(incompatible, e);
    }
  }
}
