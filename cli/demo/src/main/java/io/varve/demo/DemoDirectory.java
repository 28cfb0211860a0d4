package io.varve.demo;

import io.varve.files.PrivateFiles;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The demo's data directory, locked by one process at a time. It also records the ports that the
 * cluster was founded with, because a restart must reuse them.
 */
final class DemoDirectory implements AutoCloseable {
  private static final String LOCK = "demo.lock";
  private static final String PORT_BASE = "demo.port-base";
  private static final String SIGNING_KEYS = "gateway-keys.json";
  private static final String DEVICE = "device";
  private static final String NODE = "node-";

  private final Path path;
  private final FileChannel lock;

  private DemoDirectory(Path path, FileChannel lock) {
    this.path = path;
    this.lock = lock;
  }

  /**
   * Locks the directory, creating it if missing.
   *
   * @throws DemoException if it is already locked or not writable
   */
  static DemoDirectory take(Path path) {
    try {
      PrivateFiles.createDirectory(path);
      FileChannel channel =
          FileChannel.open(
              path.resolve(LOCK),
              StandardOpenOption.CREATE,
              StandardOpenOption.READ,
              StandardOpenOption.WRITE);
      if (!locked(channel)) {
        String owner = owner(channel);
        channel.close();
        throw new DemoException(
            "another demo is running on "
                + path
                + (owner.isEmpty() ? "" : " (process " + owner + ")")
                + "; stop it first, or choose another directory with --data");
      }
      channel.truncate(0);
      String pid = Long.toString(ProcessHandle.current().pid());
      channel.write(ByteBuffer.wrap(pid.getBytes(StandardCharsets.US_ASCII)), 0);
      return new DemoDirectory(path, channel);
    } catch (IOException e) {
      throw new DemoException("cannot use the data directory " + path + ": " + e);
    }
  }

  Path path() {
    return path;
  }

  /** Where a node, 0 to 2, keeps its data. */
  Path node(int node) {
    return path.resolve(nodeId(node));
  }

  Path signingKeys() {
    return path.resolve(SIGNING_KEYS);
  }

  /** Returns the directory for the demo devices' buffers. */
  Path device() {
    return path.resolve(DEVICE);
  }

  static String nodeId(int node) {
    return NODE + (node + 1);
  }

  /** Deletes what a demonstration has put here, and nothing else. */
  void clear() {
    for (int node = 0; node < DemoPorts.NODES; node++) {
      FileTrees.delete(node(node));
    }
    FileTrees.delete(path.resolve(PORT_BASE));
    FileTrees.delete(signingKeys());
    FileTrees.delete(device());
  }

  /**
   * Returns the saved ports, else the requested ones, else the fallback.
   *
   * @throws DemoException if the requested ports differ from the saved ones
   */
  DemoPorts ports(Optional<DemoPorts> wanted, Supplier<DemoPorts> otherwise) {
    Path file = path.resolve(PORT_BASE);
    try {
      if (Files.exists(file)) {
        DemoPorts founded = new DemoPorts(Integer.parseInt(Files.readString(file).strip()));
        if (wanted.isPresent() && !wanted.get().equals(founded)) {
          throw new DemoException(
              "the data in "
                  + path
                  + " belongs to a demo with --port-base "
                  + founded.base()
                  + "; use that, or another --data directory, or --fresh to start over");
        }
        return founded;
      }
      DemoPorts ports = wanted.orElseGet(otherwise);
      Files.writeString(file, ports.base() + "\n");
      return ports;
    } catch (IOException | IllegalArgumentException e) {
      throw new DemoException("cannot use " + file + ": " + e.getMessage() + "; try --fresh");
    }
  }

  @Override
  public void close() {
    try {
      lock.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean locked(FileChannel channel) throws IOException {
    try {
      FileLock lock = channel.tryLock();
      return lock != null;
    } catch (OverlappingFileLockException e) {
      return false;
    }
  }

  private static String owner(FileChannel channel) throws IOException {
    ByteBuffer pid = ByteBuffer.allocate(20);
    channel.read(pid, 0);
    return StandardCharsets.US_ASCII.decode(pid.flip()).toString().strip();
  }
}
