package io.varve.testing.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.processes.FaultyDisk.Fault;
import io.varve.testing.processes.FaultyDisk.Metadata;
import io.varve.testing.processes.FaultyDisk.Operation;
import io.varve.testing.processes.FaultyDisk.Undone;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the faulty disk with shell scripts, over many seeds because power cuts are random. */
@Tag("faults")
class FaultyDiskTest {
  private static final int SEEDS = 24;

  /**
   * The library tracks one process at a time, so the shell must leave all writes to child
   * processes.
   */
  private static final String FUNCTIONS =
      """
      export LD_PRELOAD="$PRELOAD"
      put() { printf "$2" | dd of="$1" conv=notrunc; }
      append() { printf "$2" | dd of="$1" conv=notrunc oflag=append; }
      sectors() { yes | tr -d '\\n' | tr y "$2" | dd of="$1" iflag=fullblock conv=notrunc bs=512 seek="$3" count="$4"; }
      """;

  @TempDir Path home;
  private Path data;
  private FaultyDisk disk;

  @BeforeEach
  void newDisk() throws IOException {
    newDisk(Metadata.ANY_ORDER);
  }

  private void newDisk(Metadata metadata) throws IOException {
    Path fresh = Files.createTempDirectory(home, "disk");
    data = Files.createDirectory(fresh.resolve("data"));
    disk = new FaultyDisk(data, fresh.resolve("state"), metadata);
  }

  /** Runs a script in the data directory, and returns its exit code. */
  private int run(String script) throws Exception {
    ProcessBuilder shell =
        new ProcessBuilder("/bin/sh", "-c", FUNCTIONS + script)
            .directory(data.toFile())
            .redirectError(ProcessBuilder.Redirect.DISCARD);
    shell.environment().putAll(disk.environment());
    shell.environment().put("PRELOAD", shell.environment().remove("LD_PRELOAD"));
    return shell.start().waitFor();
  }

  private interface Look {
    String at() throws IOException;
  }

  /** Returns the distinct states after a power cut, over many seeds with a fresh disk each. */
  private Set<String> seenAfterCuts(String script, Look look) throws Exception {
    return seenAfterCuts(Metadata.ANY_ORDER, script, look);
  }

  private Set<String> seenAfterCuts(Metadata metadata, String script, Look look) throws Exception {
    Set<String> seen = new TreeSet<>();
    for (int seed = 1; seed <= SEEDS; seed++) {
      newDisk(metadata);
      assertThat(run(script)).isZero();
      disk.cutPower(seed);
      seen.add(look.at());
    }
    return seen;
  }

  private String text(String file) throws IOException {
    Path path = data.resolve(file);
    return Files.exists(path) ? Files.readString(path, StandardCharsets.ISO_8859_1) : "absent";
  }

  @Test
  void syncedChangesSurvivePowerCut() throws Exception {
    String script =
        """
        put file first; sync file; append file ' second'; sync -d file; append file lost
        put old x; sync old; mv old new; mkdir dir; sync .
        mkdir dir/deep; put dir/deep/file y; sync dir/deep/file
        """;
    assertThat(
            seenAfterCuts(
                script,
                () ->
                    List.of(
                            text("file").substring(0, 12),
                            text("new"),
                            text("old"),
                            text("dir/deep/file"))
                        .toString()))
        .containsExactly("[first second, x, absent, y]");
  }

  @Test
  void unsyncedWritesTearAtSectorBoundaries() throws Exception {
    Set<String> seen =
        seenAfterCuts("sectors file o 0 16; sync file; sectors file n 4 8", () -> text("file"));
    String kept = "o".repeat(4 * 512);
    String old = "o".repeat(8 * 512);
    String replaced = "n".repeat(8 * 512);
    assertThat(seen).allMatch(text -> text.matches("(?s)((o{512})|(n{512})){16}"));
    assertThat(seen).allMatch(text -> text.startsWith(kept) && text.endsWith(kept));
    assertThat(seen).contains(kept + old + kept, kept + replaced + kept);
    assertThat(seen).as("torn in many ways").hasSizeGreaterThan(5);
  }

  @Test
  void unsyncedAppendsMayBeLost() throws Exception {
    Set<String> seen =
        seenAfterCuts("sectors file o 0 8; sync file; sectors file n 8 8", () -> text("file"));
    String old = "o".repeat(8 * 512);
    assertThat(seen).allMatch(text -> text.matches("(?s)(o{512}){8}((n{512})|(\\x00{512})){0,8}"));
    assertThat(seen).contains(old, old + "n".repeat(8 * 512));
    assertThat(seen).as("torn in many ways").hasSizeGreaterThan(5);
  }

  @Test
  void unsyncedTruncationIsAtomic() throws Exception {
    assertThat(
            seenAfterCuts("put file 0123456789; sync file; truncate -s 4 file", () -> text("file")))
        .containsExactlyInAnyOrder("0123456789", "0123");
  }

  @Test
  void fileCreationIsDurableAfterFileOrDirectorySync() throws Exception {
    assertThat(seenAfterCuts("put file x", () -> text("file")))
        .contains("absent", "", "x")
        .isSubsetOf("absent", "", "x", "\0");
    assertThat(seenAfterCuts("put file x; sync file", () -> text("file"))).containsExactly("x");
    assertThat(seenAfterCuts("put file x; sync .", () -> text("file"))).doesNotContain("absent");
  }

  @Test
  void renameAndRemovalMayRollBackWithoutDirectorySync() throws Exception {
    String rename = "put file old; sync file; put tmp new; sync tmp; mv tmp file";
    assertThat(seenAfterCuts(rename, () -> text("file") + " " + text("tmp")))
        .containsExactlyInAnyOrder("old new", "new absent");
    assertThat(seenAfterCuts(rename + "; sync .", () -> text("file") + " " + text("tmp")))
        .containsExactly("new absent");
    assertThat(seenAfterCuts("put file x; sync file; rm file", () -> text("file")))
        .containsExactlyInAnyOrder("x", "absent");
  }

  @Test
  void syncPersistsEarlierMetadataChangesInOrderedMode() throws Exception {
    String script =
        "put a 12; sync a; truncate -s 1 a; mv a b; put file x; sync file; mv b c; mv file d";
    Look look = () -> String.join(" ", text("a"), text("b"), text("c"), text("file"), text("d"));
    assertThat(seenAfterCuts(Metadata.IN_ORDER, script, look))
        .containsExactlyInAnyOrder(
            "absent 1 absent x absent", "absent absent 1 x absent", "absent absent 1 absent x");
    assertThat(seenAfterCuts(script, look)).contains("12 absent absent x absent");
  }

  @Test
  void linkSurvivesOnlyIfEarlierDirectoryRenameDoes() throws Exception {
    Set<String> seen =
        seenAfterCuts(
            "mkdir a; put a/file x; sync a/file; mv a b; ln b/file b/link",
            () ->
                Stream.of("a/file", "a/link", "b/file", "b/link")
                    .filter(name -> Files.exists(data.resolve(name)))
                    .toList()
                    .toString());
    assertThat(seen).containsExactlyInAnyOrder("[a/file]", "[b/file]", "[b/file, b/link]");
  }

  @Test
  void retriedSyncDoesNotPersistDataLostByFailedSync() throws Exception {
    assertThat(run("put file old; sync file")).isZero();
    Fault fault = disk.fail(FaultyDisk.EIO, "file", 1, Operation.SYNC);
    assertThat(run("put file new; sync file")).isEqualTo(1);
    assertThat(fault.count()).isEqualTo(1);
    assertThat(run("sync file")).as("the next sync, which proves nothing").isZero();
    assertThat(text("file")).isEqualTo("new");
    Undone undone = disk.cutPower(1);
    assertThat(text("file")).isEqualTo("old");
    assertThat(undone.sectorsLost()).isEqualTo(1);

    disk.fail(FaultyDisk.EIO, "file", 1, Operation.SYNC);
    assertThat(run("put file new; sync file")).isEqualTo(1);
    assertThat(run("put file new; sync file")).isZero();
    disk.cutPower(1);
    assertThat(text("file")).as("written and synced again").isEqualTo("new");
  }

  @Test
  void errorsAffectOnlyMatchingPathsAndAreCounted() throws Exception {
    Fault full = disk.fail(FaultyDisk.ENOSPC, "some", -1, Operation.WRITE, Operation.CREATE);
    assertThat(run("put other x")).isZero();
    assertThat(run("put some x")).isNotZero();
    assertThat(run("mkdir something")).isNotZero();
    assertThat(full.count()).isEqualTo(2);
    full.end();
    assertThat(run("put some x")).isZero();
    assertThat(text("some")).isEqualTo("x");
    assertThat(full.count()).isEqualTo(2);
  }
}
