package io.varve.cli.servers;

import io.varve.cli.Cli;
import io.varve.testing.Programs;
import io.varve.testing.databases.PostgresServer;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.tukaani.xz.XZInputStream;
import tools.jackson.databind.JsonNode;

/** Reads the files of a released data set. */
final class ReleasedFiles {
  private ReleasedFiles() {}

  /**
   * An hour after the set was written, whatever the date: its short timers are overdue, and the
   * purge request that follows an erasure by twelve hours is not.
   */
  static Instant openingTime(Path set) throws IOException {
    return Instant.parse(read(set.resolve("head.json")).get("recorded").asString())
        .plusSeconds(3_600);
  }

  static JsonNode read(Path file) throws IOException {
    return Cli.json(Files.readString(file));
  }

  static void unpack(Path archive, Path directory) throws IOException {
    try (TarArchiveInputStream tar = new TarArchiveInputStream(decompressed(archive))) {
      for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
        Path file = directory.resolve(entry.getName());
        if (entry.isDirectory()) {
          Files.createDirectories(file);
        } else if (entry.isLink()) {
          Files.createLink(file, directory.resolve(entry.getLinkName()));
        } else {
          Files.copy(tar, file);
        }
      }
    }
  }

  /** Loads a dump into a new database, and returns its URL. */
  static String restore(Path dump, PostgresServer server) {
    String database =
        server.createDatabase("release_" + UUID.randomUUID().toString().replace("-", ""));
    Programs.run(List.of("psql", "--set=ON_ERROR_STOP=1", "--file=" + dump, database));
    return database;
  }

  static String unpacked(Path packed) throws IOException {
    try (InputStream text = decompressed(packed)) {
      return new String(text.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static InputStream decompressed(Path packed) throws IOException {
    return new XZInputStream(new BufferedInputStream(Files.newInputStream(packed)));
  }
}
