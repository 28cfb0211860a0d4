package io.varve.testkit.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.varve.client.EventSchema;
import io.varve.client.InvalidArgumentException;
import io.varve.client.NewEvent;
import io.varve.client.RegisteredSchema;
import io.varve.client.SchemaMode;
import io.varve.client.VarveClient;
import io.varve.client.commands.EventType;
import io.varve.client.serialization.EventSchemas;
import io.varve.testing.SnippetPage;
import io.varve.testkit.VarveTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The Java of {@code docs/schemas.md}. */
@VarveTest
class SchemasDocTest {

  @Test
  void pageShowsExactlyTheseSnippets() throws IOException {
    SnippetPage.assertShows(
        Path.of("../../docs/schemas.md"),
        Path.of("src/test/java/io/varve/testkit/docs/SchemasDocTest.java"));
  }

  // snippet: record
  @EventType("SeatSold")
  record SeatSold(String seat, int price, Optional<String> note) {}

  // end

  @Test
  void schemaDerivedFromRecordRejectsMissingField(VarveClient varve) {
    // snippet: add
    EventSchema schema = EventSchemas.of(SeatSold.class);
    assertThat(varve.schemas().check(schema).invalid()).isZero();
    varve.schemas().add(schema);
    varve.schemas().setMode(SchemaMode.CLOSED);

    NewEvent free = NewEvent.builder("show-1", "SeatSold").data("{\"seat\":\"A1\"}").build();
    InvalidArgumentException refused =
        assertThrows(InvalidArgumentException.class, () -> varve.append(free));
    assertThat(refused.violation().orElseThrow().pointer()).isEqualTo("/price");
    // end
    assertThat(refused.field()).isEqualTo("append.events[0]");
    assertThat(varve.schemas().list())
        .containsExactly(new RegisteredSchema(schema, "default", false));
    varve.schemas().clearMode();
    assertThat(varve.schemas().mode()).isEqualTo(SchemaMode.ENFORCE);
  }
}
