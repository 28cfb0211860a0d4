package io.varve.backup;

import io.varve.proto.v1.RecordedEvent;
import io.varve.sources.SystemSource;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One log's revoking events in a target, as length-delimited {@code RecordedEvent}s.
 *
 * <p>A short list is one file, {@code revocations/LOG-SHA256}. A long one is cut into chunks,
 * {@code revocations/LOG-SHA256.AFTER.LAST}, named by the positions that they cover. Versions
 * before 0.4 take a chunk for a damaged file, so they never restore with part of the list.
 */
final class RevocationFiles {
  static final String REVOCATIONS = "revocations";

  /**
   * Withdrawals of shares have a list of their own: a version before 0.6 would replace it without
   * them.
   */
  private static final String WITHDRAWALS = "withdrawals";

  static final List<String> FOLDERS = List.of(REVOCATIONS, WITHDRAWALS);

  private static final int CHUNK_BYTES = 4 << 20;
  static final String NAME =
      "(" + Ids.REGEX + ")-(\\p{XDigit}{64})(?:\\.(\\d{1,18})\\.(\\d{1,18}))?";
  private static final Pattern PATH = Pattern.compile("\\w+/" + NAME);

  /** A stored file. Both positions are 0 if it is not a chunk. */
  private record Part(BackupTarget.Item item, String sha256, long after, long last) {}

  private final BackupTarget target;
  private final String folder;
  private final UUID log;

  /** The files listed at construction, in log order; for equal starts, the longer first. */
  private final List<Part> parts = new ArrayList<>();

  RevocationFiles(BackupTarget target, String folder, UUID log) throws IOException {
    this.folder = folder;
    this.target = target;
    this.log = log;
    for (BackupTarget.Item item : target.list(folder)) {
      Matcher name = PATH.matcher(item.name());
      if (name.matches() && name.group(1).equals(log.toString())) {
        parts.add(
            name.group(3) == null
                ? new Part(item, name.group(2), 0, 0)
                : new Part(
                    item,
                    name.group(2),
                    Long.parseLong(name.group(3)),
                    Long.parseLong(name.group(4))));
      }
    }
    parts.sort(Comparator.comparingLong(Part::after).thenComparingLong(part -> -part.item.bytes()));
  }

  static String folderOf(RecordedEvent event) {
    return event.getSource().equals(SystemSource.WITHDRAWALS.source()) ? WITHDRAWALS : REVOCATIONS;
  }

  /** The logs that have revocations in a target. */
  static List<UUID> logs(BackupTarget target, String folder) throws IOException {
    return target.list(folder).stream()
        .map(item -> PATH.matcher(item.name()))
        .filter(Matcher::matches)
        .map(name -> name.group(1))
        .distinct()
        .map(UUID::fromString)
        .toList();
  }

  /**
   * Reads the events in order, one file at a time. An interrupted backup leaves files that overlap.
   *
   * @throws BrokenBackupException if a file is damaged or missing
   */
  void read(Consumer<RecordedEvent> action) throws IOException {
    long position = 0;
    for (Part part : parts) {
      if (part.after > position) {
        throw missingBefore(part);
      }
      for (InputStream in = new ByteArrayInputStream(content(part)); in.available() > 0; ) {
        RecordedEvent event = RecordedEvent.parseDelimitedFrom(in);
        if (event.getPosition() > position) {
          position = event.getPosition();
          action.accept(event);
        }
      }
    }
  }

  /** Describes each file that is damaged, unreadable or follows a missing one. */
  List<String> problems() throws IOException {
    List<String> problems = new ArrayList<>();
    long position = 0;
    for (Part part : parts) {
      if (part.after > position) {
        problems.add(missingBefore(part).getMessage());
      }
      position = Math.max(position, part.last);
      try {
        var _ = content(part);
      } catch (BrokenBackupException e) {
        problems.add(e.getMessage());
      }
    }
    return problems;
  }

  private byte[] content(Part part) throws IOException {
    byte[] content = target.read(part.item.name());
    if (!part.sha256.equals(Chunks.sha256(content))) {
      throw broken(target.storedName(part.item.name()) + " is damaged. Delete it");
    }
    return content;
  }

  private BrokenBackupException missingBefore(Part part) {
    return broken(
        "the file before "
            + target.storedName(part.item.name())
            + " is missing. Make a new backup, or delete the later files");
  }

  private static BrokenBackupException broken(String what) {
    return new BrokenBackupException(
        what + ", restore, and repeat the revocations that are newer than the restored state");
  }

  long bytes() {
    return parts.stream().mapToLong(part -> part.item.bytes()).sum();
  }

  Writer writer() {
    return new Writer();
  }

  /** Takes the whole list in order, and writes the chunks that the target lacks. */
  final class Writer {
    private final ByteArrayOutputStream chunk = new ByteArrayOutputStream();
    private final Set<String> names = new HashSet<>();
    private long after;
    private long last;
    private long bytes;

    void add(RecordedEvent event) throws IOException {
      if (chunk.size() >= CHUNK_BYTES) {
        write(true);
      }
      event.writeDelimitedTo(chunk);
      last = event.getPosition();
    }

    /**
     * Writes the rest, and deletes the files that the list contains. Those of a newer backup stay.
     */
    void finish() throws IOException {
      if (chunk.size() > 0) {
        write(after > 0);
        target.delete(
            parts.stream()
                .filter(part -> part.last > 0 ? part.last <= last : part.item.bytes() <= bytes)
                .map(part -> part.item.name())
                .filter(name -> !names.contains(name))
                .toList());
      }
    }

    private void write(boolean isChunk) throws IOException {
      byte[] content = chunk.toByteArray();
      String name =
          folder
              + "/"
              + log
              + "-"
              + Chunks.sha256(content)
              + (isChunk ? "." + after + "." + last : "");
      if (!isChunk
          || parts.stream()
              .map(Part::item)
              .noneMatch(item ->
                  item.name().equals(name) && item.bytes() == content.length && !item.archived())) {
        target.write(name, content);
      }
      names.add(name);
      bytes += content.length;
      after = last;
      chunk.reset();
    }
  }
}
