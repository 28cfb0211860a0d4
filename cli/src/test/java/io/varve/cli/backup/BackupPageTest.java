package io.varve.cli.backup;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.DocumentedCommands;
import io.varve.cli.SharedCluster;
import io.varve.testing.Checkout;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of docs/backup.md. */
@ExtendWith(SharedCluster.class)
class BackupPageTest {
  private static final Path PAGE = Checkout.file("docs/backup.md");
  private static final String DOCUMENTED_TARGET = "/mnt/backups/varve";

  @TempDir Path directory;

  /** Runs a script in a shell, with the backup target in the test's directory. */
  private String run(String script, TestCluster cluster) throws Exception {
    String here = directory.resolve("backups").toString();
    return new DocumentedCommands(directory)
        .run(
            script.replace(DOCUMENTED_TARGET, here),
            Map.of(
                "VARVE_TARGET", cluster.target(), "PATH", directory + ":" + System.getenv("PATH")));
  }

  @Tag("system")
  @Test
  void documentedCommandsWork(TestCluster cluster) throws Exception {
    String printed =
        run(snippet("backup-take") + snippet("backup-verify") + snippet("backup-prune"), cluster);

    assertThat(printed).contains(" is complete: ").contains("BACKUP").contains("sound: backup ");
  }

  @Tag("system")
  @Test
  void systemdUnitsAreValidAndTheirCommandTakesBackup(TestCluster cluster) throws Exception {
    String command =
        snippet("backup-service")
            .lines()
            .filter(line -> line.startsWith("ExecStart="))
            .findFirst()
            .orElseThrow();

    String install =
        Pattern.compile("`(install .*?)`")
            .matcher(Files.readString(PAGE))
            .results()
            .findFirst()
            .orElseThrow()
            .group(1);
    run(install.replace("-o varve", "-o $(id -u)"), cluster);
    assertThat(run(command.replace("ExecStart=/usr/bin/", ""), cluster)).contains(" is complete: ");

    assertThat(Files.getPosixFilePermissions(directory.resolve("backups")))
        .isEqualTo(PosixFilePermissions.fromString("rwxr-x---"));
    String installed =
        snippet("backup-service").replace("/usr/bin/varve", directory.resolve("varve").toString());
    Files.writeString(directory.resolve("varve-backup.service"), installed);
    Files.writeString(directory.resolve("varve-backup.timer"), snippet("backup-timer"));
    assertThat(
            run("systemd-analyze verify ./varve-backup.service ./varve-backup.timer", cluster)
                .lines()
                .filter(line -> line.contains("varve-backup")))
        .isEmpty();
  }
}
