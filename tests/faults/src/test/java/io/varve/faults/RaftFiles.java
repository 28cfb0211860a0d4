package io.varve.faults;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Inspects a node's Raft log segments and snapshots on disk. */
final class RaftFiles {
  private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-\\d+)?");
  private static final Pattern SNAPSHOT = Pattern.compile("snapshot-(\\d+)-(\\d+)");

  private RaftFiles() {}

  /** Returns the Raft log's first index: 0 if there is no log, above 1 if it was purged. */
  static long firstLogIndex(Path data) {
    return names(data, SEGMENT)
        .map(matcher -> Long.parseLong(matcher.group(1)))
        .min(Comparator.naturalOrder())
        .orElse(0L);
  }

  /** Returns the names of the snapshots on disk. */
  static Set<String> snapshots(Path data) {
    Set<String> names = new TreeSet<>();
    names(data, SNAPSHOT).forEach(matcher -> names.add(matcher.group()));
    return names;
  }

  /** Returns a summary for failure messages. */
  static String describe(Path data) {
    return "log from index %d, snapshots %s".formatted(firstLogIndex(data), snapshots(data));
  }

  private static Stream<Matcher> names(Path data, Pattern pattern) {
    return walk(data).stream()
        .map(path -> pattern.matcher(path.getFileName().toString()))
        .filter(Matcher::matches);
  }

  /** Lists a directory tree that a running node may be changing. */
  private static List<Path> walk(Path data) {
    while (Files.exists(data)) {
      try (Stream<Path> paths = Files.walk(data, 6)) {
        return paths.toList();
      } catch (UncheckedIOException e) {
        // A file was deleted during the walk; retry.
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return List.of();
  }
}
