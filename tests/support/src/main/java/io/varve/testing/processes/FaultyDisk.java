package io.varve.testing.processes;

import io.varve.testing.Checkout;
import io.varve.testing.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Injects power cuts, I/O errors and delays into one process's data directory. The process preloads
 * a small library, which is compiled on first use; {@code src/main/native/faulty-disk.c} defines
 * what counts as synced. Not thread-safe.
 */
public final class FaultyDisk {
  /** The operations that can fail, with their bits in {@code faulty-disk.h}. */
  public enum Operation {
    /** Writes and space allocation. */
    WRITE(1),
    /** {@code fsync} and {@code fdatasync}. A failure loses the unsynced data. */
    SYNC(2),
    /** New directory entries: created files and directories, links and renames. */
    CREATE(4),
    /** Reads at an offset. */
    READ(8);

    private final int bit;

    Operation(int bit) {
      this.bit = bit;
    }
  }

  /** Which metadata changes (create, rename, remove, truncate) a power cut may lose. */
  public enum Metadata {
    /** Any change that was not itself synced, as POSIX allows and btrfs does. */
    ANY_ORDER,
    /** Only the latest changes, because a sync persists all earlier ones, as on ext4 and XFS. */
    IN_ORDER
  }

  /** Linux errno values. */
  public static final int EIO = 5;

  public static final int ENOSPC = 28;

  private static final int MAX_RULES = 8;
  private static final int RULE_BYTES = 128;
  private static final int APPLIED_AT = 16;
  private static final int PATH_AT = 24;

  private final Path data;
  private final Path state;
  private final Metadata metadata;
  private final Tools tools;
  private int rules;

  private record Tools(Path library, Path powerCut) {}

  /**
   * Prepares a disk. Requires gcc.
   *
   * @param data the absolute path of the directory to track
   * @param state a dedicated directory outside {@code data}, on the same file system
   */
  FaultyDisk(Path data, Path state, Metadata metadata) {
    this.data = data;
    this.state = state;
    this.metadata = metadata;
    this.tools = Compiled.tools();
    try {
      Files.createDirectories(state);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the environment variables that the process must start with. */
  public Map<String, String> environment() {
    Map<String, String> environment = new HashMap<>();
    environment.put("LD_PRELOAD", tools.library().toString());
    environment.put("FAULTY_DISK_DATA", data.toString());
    environment.put("FAULTY_DISK_STATE", state.toString());
    if (metadata == Metadata.IN_ORDER) {
      environment.put("FAULTY_DISK_ORDER", "yes");
    }
    return environment;
  }

  /** An injected error or delay. */
  public final class Fault {
    private final int at;

    private Fault(int at) {
      this.at = at;
    }

    /** Returns how many operations this fault has affected. */
    public long count() {
      return rulesFile(file -> read(file, at + APPLIED_AT, Long.BYTES).getLong());
    }

    /** Disables this fault. */
    public void end() {
      rulesFile(file -> write(file, at, ints(0)));
    }
  }

  /**
   * Makes operations fail from now on, even in a running process.
   *
   * @param error the errno to fail with
   * @param path a substring of the affected paths; empty for all files
   * @param times the number of failures; negative for no limit
   */
  public Fault fail(int error, String path, int times, Operation... operations) {
    return add(error, 0, path, times, operations);
  }

  /** Delays operations by {@code millis} until the fault is ended. */
  public Fault delay(int millis, String path, Operation... operations) {
    return add(0, millis, path, -1, operations);
  }

  /** Blocks operations until the fault is ended. */
  public Fault hang(String path, Operation... operations) {
    return delay(-1, path, operations);
  }

  private Fault add(int error, int millis, String path, int times, Operation... operations) {
    int at = rules++ % MAX_RULES * RULE_BYTES;
    int bits = Arrays.stream(operations).mapToInt(operation -> operation.bit).sum();
    ByteBuffer rule = ints(0, error, millis, times);
    rulesFile(file -> {
      if (read(file, at, Integer.BYTES).getInt() != 0) {
        throw new IllegalStateException("too many faults at a time");
      }
      write(file, at, ByteBuffer.allocate(RULE_BYTES));
      write(file, at + PATH_AT, ByteBuffer.wrap(path.getBytes(StandardCharsets.UTF_8)));
      write(file, at, rule);
      return write(file, at, ints(bits)); // Written last, because it enables the rule.
    });
    return new Fault(at);
  }

  /**
   * The changes that a power cut rolled back.
   *
   * @param sectorsUndone 512-byte sectors that had not reached the disk
   * @param sectorsLost sectors lost by a failed sync
   * @param sizesUndone files whose length was rolled back
   * @param namesUndone creations, renames and removals that were rolled back
   * @param namesLeft unsynced creations, renames and removals that survived
   */
  public record Undone(
      long sectorsUndone, long sectorsLost, long sizesUndone, long namesUndone, long namesLeft) {
    public static final Undone NOTHING = new Undone(0, 0, 0, 0, 0);

    long total() {
      return sectorsUndone + sectorsLost + sizesUndone + namesUndone;
    }

    public Undone plus(Undone other) {
      return new Undone(
          sectorsUndone + other.sectorsUndone,
          sectorsLost + other.sectorsLost,
          sizesUndone + other.sizesUndone,
          namesUndone + other.namesUndone,
          namesLeft + other.namesLeft);
    }
  }

  /** Rolls back a random subset of a killed process's unsynced changes. */
  public Undone cutPower(long seed) {
    return cutPower(Long.toUnsignedString(seed));
  }

  /** Rolls back all of a killed process's unsynced changes. */
  public Undone cutPowerAtItsWorst() {
    return cutPower("all");
  }

  private Undone cutPower(String what) {
    String output =
        Programs.run(List.of(tools.powerCut().toString(), data.toString(), state.toString(), what));
    Map<String, Long> numbers =
        Arrays.stream(output.trim().split(" "))
            .map(number -> number.split("="))
            .collect(Collectors.toMap(number -> number[0], number -> Long.parseLong(number[1])));
    return new Undone(
        numbers.get("sectorsUndone"),
        numbers.get("sectorsLost"),
        numbers.get("sizesUndone"),
        numbers.get("namesUndone"),
        numbers.get("namesLeft"));
  }

  // --- the mapped file of rules ---

  private interface FileAction<T> {
    T on(FileChannel file) throws IOException;
  }

  private <T> T rulesFile(FileAction<T> action) {
    try (FileChannel file =
        FileChannel.open(
            state.resolve("rules"),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE)) {
      return action.on(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ByteBuffer read(FileChannel file, int at, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length).order(ByteOrder.nativeOrder());
    file.read(bytes, at); // Bytes past the end of the file stay zero.
    return bytes.clear();
  }

  private static boolean write(FileChannel file, int at, ByteBuffer bytes) throws IOException {
    int length = bytes.remaining();
    return file.write(bytes, at) == length;
  }

  private static ByteBuffer ints(int... values) {
    ByteBuffer bytes =
        ByteBuffer.allocate(values.length * Integer.BYTES).order(ByteOrder.nativeOrder());
    Arrays.stream(values).forEach(bytes::putInt);
    return bytes.flip();
  }

  // --- the native part ---

  /** Compiles once for all tests of this process. */
  private static final class Compiled {
    private static final Path SOURCES = Checkout.file("tests/support/src/main/native");
    private static final Path TARGET = Path.of("target", "faulty-disk").toAbsolutePath();
    private static @Nullable Tools tools;

    private static void compile(String source, String result, String... options)
        throws IOException {
      List<String> command = new ArrayList<>(List.of("gcc", "-O2", "-Wall", "-Wextra", "-Werror"));
      command.addAll(List.of(options));
      // Replace the file atomically, because another test process may be using it.
      Path compiled = TARGET.resolve(result + "." + ProcessHandle.current().pid());
      command.addAll(List.of("-o", compiled.toString(), SOURCES.resolve(source).toString()));
      Programs.run(command);
      Files.move(compiled, TARGET.resolve(result), StandardCopyOption.ATOMIC_MOVE);
    }

    static synchronized Tools tools() {
      if (tools == null) {
        try {
          Files.createDirectories(TARGET);
          compile("faulty-disk.c", "libfaulty-disk.so", "-shared", "-fPIC", "-pthread");
          compile("power-cut.c", "power-cut");
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
        tools = new Tools(TARGET.resolve("libfaulty-disk.so"), TARGET.resolve("power-cut"));
      }
      return tools;
    }
  }
}
