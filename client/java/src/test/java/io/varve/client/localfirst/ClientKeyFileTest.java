package io.varve.client.localfirst;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientKeyFileTest {

  @TempDir Path directory;

  @Test
  void reloadsGeneratedKey() {
    Path file = directory.resolve("a.key");
    String made = ClientKeyFile.loadOrMake(file).clientId();
    assertThat(made).hasSize(43);
    assertThat(ClientKeyFile.loadOrMake(file).clientId()).isEqualTo(made);
    assertThat(ClientKeyFile.loadOrMake(directory.resolve("b.key")).clientId()).isNotEqualTo(made);
  }

  @Test
  void corruptKeyFileIsReportedAndNotOverwritten() throws Exception {
    Path file = directory.resolve("a.key");
    for (String text : new String[] {"", "one line\n", "two\nlines\n", "!\n!\n"}) {
      Files.writeString(file, text);
      assertThatThrownBy(() -> ClientKeyFile.loadOrMake(file))
          .as("'%s'", text)
          .isInstanceOf(LocalBufferException.class)
          .hasMessageContaining("the key file " + file + " is damaged");
      assertThat(file).hasContent(text);
    }
  }
}
