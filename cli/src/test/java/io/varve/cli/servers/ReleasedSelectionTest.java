package io.varve.cli.servers;

import static io.varve.cli.servers.SelectionFixture.FILTER;
import static io.varve.cli.servers.SelectionFixture.project;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.servers.ReleasedNode.Form;
import io.varve.cli.servers.SelectionFixture.Handled;
import io.varve.cli.servers.SelectionFixture.Skipped;
import io.varve.client.Filter;
import io.varve.client.VarveClient;
import io.varve.client.projections.CheckpointStore;
import io.varve.client.projections.FileCheckpointStore;
import io.varve.client.projections.JdbcCheckpointStore;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the checkpoint stores that {@link SelectionFixture} has written with a released client.
 */
@Tag("integration")
class ReleasedSelectionTest {
  @ParameterizedTest
  @MethodSource("io.varve.cli.servers.ReleasedNode#sets")
  void projectionResumesOnlyWithItsStoredSelection(Path set, @TempDir Path directory)
      throws Exception {
    try (ReleasedNode node = new ReleasedNode(set, Form.STOPPED, directory);
        RestoredDatabase database = RestoredDatabase.from(node.saved("selection.sql"));
        FileCheckpointStore files = FileCheckpointStore.open(node.unpacked("checkpoints"))) {
      node.start();
      try (VarveClient client = VarveClient.builder().target(node.address()).build()) {
        assertSelectionHolds(client, JdbcCheckpointStore.of(database.pool()).createTables());
        assertSelectionHolds(client, files);
      }
    }
  }

  private static void assertSelectionHolds(VarveClient client, CheckpointStore<?> store)
      throws Exception {
    VarveClient log = client.log(SelectionFixture.LOG);
    // The refusals come first, because a successful start would record the selection itself.
    assertThatThrownBy(() -> project(log, store, Filter.anyEvent(), Handled.class))
        .hasMessageContaining("has run with the filter");
    assertThatThrownBy(() -> project(log, store, FILTER, Handled.class, Skipped.class))
        .hasMessageContaining("without a handler for 'Skipped'");
    assertThatThrownBy(() -> project(log, store, FILTER))
        .hasMessageContaining("with a handler for 'Handled'");

    assertThat(project(log, store, FILTER, Handled.class)).containsExactly(3L);
  }
}
