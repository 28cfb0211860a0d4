package io.varve.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.varve.backup.StoppedNodeStore;
import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class DataPermissionsTest {

  @Test
  void otherUsersCannotReadDataBackupsOrRestores(@TempDir Path root) throws Exception {

    Path backup = root.resolve("backup");
    try (CliNodes nodes = new CliNodes(root)) {
      nodes.startAll();
      Cli cli = nodes.cli();
      assertPrivate(nodes.data(0));

      cli.run("backup", backup.toString(), "--deadline=1m", "--json").done();
      assertPrivate(backup);

      nodes.stop();
      Path scratch = Files.createDirectory(root.resolve("scratch"));
      try (StoppedNodeStore copy = new StoppedNodeStore(nodes.data(0), Optional.of(scratch))) {
        assertThat(copy.description().getFilesList()).isNotEmpty();
        assertPrivate(Iterables.getOnlyElement(FileTrees.children(scratch)));
      }
      assertThat(scratch).isEmptyDirectory();

      nodes.loseDisk(0);
      assertThat(nodes.data(0)).doesNotExist();
      cli.run("restore", backup.toString(), "--config=" + nodes.config(0), "--json").done();
      assertPrivate(nodes.data(0));
    }
  }

  private static void assertPrivate(Path path) throws IOException {
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path))).endsWith("---");
  }
}
