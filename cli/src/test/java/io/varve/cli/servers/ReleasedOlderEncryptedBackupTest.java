package io.varve.cli.servers;

import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** Repeats {@link ReleasedEncryptedBackupTest} for each older release. */
@Tag("system")
class ReleasedOlderEncryptedBackupTest extends ReleasedEncryptedBackupTest {
  static Stream<Path> sets() {
    return ReleasedNode.olderSets();
  }
}
