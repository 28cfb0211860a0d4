package io.varve.testing.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A tmpfs for one node's data, which a test can shrink until it is full. Requires root. */
public final class SmallDisk implements AutoCloseable {
  private static final long MIB = 1 << 20;
  private static final int INITIAL_SIZE_MIB = 2_000;

  private final Path directory;

  /**
   * Mounts the file system with ample free space.
   *
   * @param directory the mount point; created if missing
   */
  SmallDisk(Path directory) {
    this.directory = directory;
    assertThat(run("id", "-u")).as("this test mounts a file system, and needs root").isEqualTo("0");
    try {
      Files.createDirectories(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    run(
        "mount",
        "-t",
        "tmpfs",
        "-o",
        "size=" + INITIAL_SIZE_MIB + "m",
        "varve",
        directory.toString());
  }

  /** Resizes the file system to leave this much free space; 0 leaves less than 1 MiB. */
  public void leave(long mebibytes) {
    try {
      FileStore files = Files.getFileStore(directory);
      long used = files.getTotalSpace() - files.getUnallocatedSpace();
      resize((used + MIB - 1) / MIB + mebibytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Restores the original size. */
  public void enlarge() {
    resize(INITIAL_SIZE_MIB);
  }

  private void resize(long mebibytes) {
    run("mount", "-o", "remount,size=" + mebibytes + "m", directory.toString());
  }

  public long freeMebibytes() {
    return directory.toFile().getUsableSpace() / MIB;
  }

  /** Unmounts the file system, discarding its contents. */
  @Override
  public void close() {
    run("umount", directory.toString());
  }

  private static String run(String... command) {
    return Programs.run(List.of(command)).trim();
  }
}
