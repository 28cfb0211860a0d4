package io.varve.node;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.config.ByteSize;
import io.varve.config.ConfigKey;
import io.varve.config.MemoryBudget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks docs/configuration.md against the parser's keys. */
class ConfigurationPageTest {

  private static final Path PAGE = Path.of("..", "docs", "configuration.md");
  private static final Pattern ROW =
      Pattern.compile(
          "(?m)^\\| `([A-Za-z.]+)` \\| `([A-Z_]+)` \\| (\\w+) \\| ([^|]*) \\| ([^|]*)\\|");

  /** A table row. A range or default given in prose has no parser value to compare with. */
  private record Row(String key, String variable, String kind, String otherwise, String range) {}

  @Test
  void documentedKeysMatchParser() throws IOException {
    List<Row> documented = new ArrayList<>();
    for (Matcher row = ROW.matcher(Files.readString(PAGE)); row.find(); ) {
      documented.add(
          new Row(
              row.group(1),
              row.group(2),
              row.group(3),
              row.group(4).replace("`", "").strip(),
              row.group(5).strip()));
    }
    List<ConfigKey> keys = NodeConfig.keys();

    assertThat(documented)
        .extracting(Row::key)
        .containsExactlyInAnyOrderElementsOf(keys.stream().map(ConfigKey::path).toList());
    for (ConfigKey key : keys) {
      Row row =
          documented.stream().filter(any -> any.key().equals(key.path())).findFirst().orElseThrow();
      assertThat(row.variable()).isEqualTo(key.variable());
      assertThat(row.kind()).as(key.path()).isEqualTo(key.kind());
      if (!key.defaultText().isEmpty()) {
        assertThat(row.otherwise()).as(key.path()).isEqualTo(key.defaultText());
      }
      if (!key.range().isEmpty()) {
        assertThat(row.range()).as(key.path()).isEqualTo(key.range());
      }
    }
  }

  @Test
  void documentedMemorySizesMatchBudget() throws IOException {
    String page = Files.readString(PAGE);
    Matcher row =
        Pattern.compile(
                "(?m)^\\| (\\d+ [MG]iB) \\| (\\d+) \\| (\\d+) \\| (\\d+) \\| (\\d+) \\| (\\d+) \\|$")
            .matcher(page);
    int rows = 0;
    for (; row.find(); rows++) {
      MemoryBudget budget = MemoryBudget.ofNode(ByteSize.parse(row.group(1)).orElseThrow());
      assertThat(
              Stream.of(
                      budget.heap(),
                      budget.historyCache(),
                      budget.direct(),
                      budget.blockCache(),
                      budget.writeBuffers())
                  .map(bytes -> Long.toString(bytes >> 20)))
          .as(row.group(1))
          .containsExactly(row.group(2), row.group(3), row.group(4), row.group(5), row.group(6));
    }
    assertThat(rows).isEqualTo(7);
    assertThat(page).contains("Memory: " + MemoryBudget.ofNode(512 << 20) + "\n");
  }

  @Test
  void documentedHistoryCacheGivesDocumentedSizes(@TempDir Path directory) throws IOException {
    Path file =
        Files.writeString(directory.resolve("node.yaml"), snippet("configuration-history-cache"));

    MemoryBudget budget =
        MemoryBudget.ofNodeWithBaseHeap(16L << 30)
            .with(NodeConfig.cacheSizes(file, NodeConfig.overrides()))
            .withHistoryHeap();

    assertThat(PAGE)
        .content()
        .contains(
            "The heap grows to %d MiB, and the block cache shrinks to %d MiB."
                .formatted(budget.heap() >> 20, budget.blockCache() >> 20));
  }

  @Test
  void environmentVariableNamesAreUnique() {
    assertThat(NodeConfig.keys()).extracting(ConfigKey::variable).doesNotHaveDuplicates();
    assertThat(NodeConfig.keys())
        .extracting(ConfigKey::variable)
        .contains("VARVE_NODE_ID", "VARVE_TUNING_ENTRIES_IN_FLIGHT", "VARVE_MEMBERS");
  }
}
