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
 * The disk below one process's data directory: it can be cut from power, fail and be slow. A small
 * library does it, which the process is started with ({@code src/main/native/faulty-disk.c} says
 * what counts as synced); it is compiled here when first needed. Not thread-safe.
 */
public final class FaultyDisk {
  /** What can fail, by the numbers of {@code faulty-disk.h}. */
  public enum Operation {
    /** Writing bytes, and taking room for them. */
    WRITE(1),
    /** {@code fsync} and {@code fdatasync}. What was to be synced is lost when it fails. */
    SYNC(2),
    /** New names: created files and directories, links, renames. */
    CREATE(4);

    private final int bit;

    Operation(int bit) {
      this.bit = bit;
    }
  }

  /** What a power cut may take of names (new, renamed, removed) and truncations. */
  public enum Metadata {
    /** Whatever was not synced itself, as POSIX allows and btrfs does. */
    ANY_ORDER,
    /** Only the newest, as every sync brings along all that was before: ext4 and XFS. */
    IN_ORDER
  }

  /** Error numbers of Linux. */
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
   * Prepares a disk, which needs gcc.
   *
   * @param data the directory whose files are followed; absolute
   * @param state a directory of its own, outside of the former and on the same file system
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

  /** What the process must be started with. */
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

  /** An error, or a delay, that is switched on. */
  public final class Fault {
    private final int at;

    private Fault(int at) {
      this.at = at;
    }

    /** How often it has struck so far. */
    public long count() {
      return rulesFile(file -> read(file, at + APPLIED_AT, Long.BYTES).getLong());
    }

    /** Switches it off. */
    public void end() {
      rulesFile(file -> write(file, at, ints(0)));
    }
  }

  /**
   * Lets operations fail from now on, in a running process too.
   *
   * @param error what they fail with
   * @param path a part of the paths of the files that are concerned; empty = all
   * @param times how often; negative = until it is ended
   */
  public Fault fail(int error, String path, int times, Operation... operations) {
    return add(error, 0, path, times, operations);
  }

  /** Lets operations take that much longer from now on, until it is ended. */
  public Fault delay(int millis, String path, Operation... operations) {
    return add(0, millis, path, -1, operations);
  }

  private Fault add(int error, int millis, String path, int times, Operation... operations) {
    int at = rules++ % MAX_RULES * RULE_BYTES;
    int bits = Arrays.stream(operations).mapToInt(operation -> operation.bit).sum();
    ByteBuffer rule = ints(0, error, millis, times);
    rulesFile(
        file -> {
          if (read(file, at, Integer.BYTES).getInt() != 0) {
            throw new IllegalStateException("too many faults at a time");
          }
          write(file, at, ByteBuffer.allocate(RULE_BYTES));
          write(file, at + PATH_AT, ByteBuffer.wrap(path.getBytes(StandardCharsets.UTF_8)));
          write(file, at, rule);
          return write(file, at, ints(bits)); // Last, as it switches the rest on.
        });
    return new Fault(at);
  }

  /**
   * What a power cut undid.
   *
   * @param sectorsUndone sectors of 512 bytes that had not reached the disk
   * @param sectorsLost sectors that a failed sync had lost
   * @param sizesUndone files that have another length than the process left them with
   * @param namesUndone new, renamed and removed files and directories that are as they were
   * @param namesLeft such changes that were not synced either, and had reached the disk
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

  /** Takes from a killed process's files a random part of what was not synced. */
  public Undone cutPower(long seed) {
    return cutPower(Long.toUnsignedString(seed));
  }

  /** Takes from a killed process's files all that was not synced. */
  public Undone cutPowerAtItsWorst() {
    return cutPower("all");
  }

  private Undone cutPower(String what) {
    String said =
        Programs.run(List.of(tools.powerCut().toString(), data.toString(), state.toString(), what));
    Map<String, Long> numbers =
        Arrays.stream(said.trim().split(" "))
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
    file.read(bytes, at); // Beyond the end there are zeros.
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
    private static final Path SOURCES = Checkout.file("deploy/test-support/src/main/native");
    private static final Path TARGET = Path.of("target", "faulty-disk").toAbsolutePath();
    private static @Nullable Tools tools;

    private static void compile(String source, String result, String... options)
        throws IOException {
      List<String> command = new ArrayList<>(List.of("gcc", "-O2", "-Wall", "-Wextra", "-Werror"));
      command.addAll(List.of(options));
      // Tests in another process may be using what they have compiled: it is replaced, not changed.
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
