package io.varve.testing.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A file system of its own for one node's data, in memory, that can be made so small that it is
 * full. Takes root.
 */
public final class SmallDisk implements AutoCloseable {
  private static final long MIB = 1 << 20;
  private static final int ROOMY_MIB = 2_000;

  private final Path directory;

  /**
   * Mounts it, with plenty of room.
   *
   * @param directory where; made if it is not there
   */
  SmallDisk(Path directory) {
    this.directory = directory;
    assertThat(run("id", "-u")).as("this test mounts a file system, and needs root").isEqualTo("0");
    try {
      Files.createDirectories(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    run("mount", "-t", "tmpfs", "-o", "size=" + ROOMY_MIB + "m", "varve", directory.toString());
  }

  /** Leaves that much room and no more; 0 = next to none. */
  public void leave(long mebibytes) {
    try {
      FileStore files = Files.getFileStore(directory);
      long used = files.getTotalSpace() - files.getUnallocatedSpace();
      resize((used + MIB - 1) / MIB + mebibytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Gives it plenty of room again. */
  public void enlarge() {
    resize(ROOMY_MIB);
  }

  private void resize(long mebibytes) {
    run("mount", "-o", "remount,size=" + mebibytes + "m", directory.toString());
  }

  /** How much room there is. */
  public long freeMebibytes() {
    return directory.toFile().getUsableSpace() / MIB;
  }

  /** Unmounts it; what it held is gone. */
  @Override
  public void close() {
    run("umount", directory.toString());
  }

  private static String run(String... command) {
    return Programs.run(List.of(command)).trim();
  }
}
