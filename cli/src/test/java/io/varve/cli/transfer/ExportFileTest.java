package io.varve.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExportFileTest {

  @TempDir Path directory;

  @Test
  void otherFileWithoutANewlineIsRefusedAndKept() throws IOException {
    Path file = Files.writeString(directory.resolve("a"), "{\"settings\":1}");

    assertThatThrownBy(() -> ExportFile.open(file)).hasMessageContaining("not an exported event");
    assertThat(file).hasContent("{\"settings\":1}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{\"pos", "{\"position\":1,\"sou"})
  void partialFirstLineIsDropped(String start) throws IOException {
    Path file = Files.writeString(directory.resolve("a"), start);

    ExportFile.open(file).close();

    assertThat(file).isEmptyFile();
  }
}
