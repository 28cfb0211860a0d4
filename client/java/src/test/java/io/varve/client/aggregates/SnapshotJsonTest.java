package io.varve.client.aggregates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.varve.client.serialization.JsonEventSerializer;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SnapshotJsonTest {
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Line(int count, @Nullable String note) {}

  record Cart(Set<Line> lines, Optional<String> note) {}

  static final class Counter {
    int count;
  }

  private static <S> S read(String json, Class<S> type) throws IOException {
    return SnapshotJson.STANDARD
        .read(new Snapshot<>(json.replace('\'', '"'), 1, 1, UUID.randomUUID(), 1), type)
        .state();
  }

  @Test
  void nullFieldsRoundTrip() throws IOException {
    Cart cart = new Cart(Set.of(new Line(1, null), new Line(2, "gift")), Optional.empty());
    String json = SnapshotJson.STANDARD.write(cart, Cart.class);

    assertThat(read(json, Cart.class)).isEqualTo(cart);
    assertThat(JsonEventSerializer.standard().mapper().readValue(json, Cart.class))
        .as("as older clients read it")
        .isEqualTo(cart);
  }

  @com.fasterxml.jackson.databind.annotation.JsonNaming
  record OfJackson2(String firstName) {}

  @Test
  void stateWithAnAnnotationOfJackson2IsNeitherWrittenNorRead() {
    String remedy = "use @tools.jackson.databind.annotation.JsonNaming";

    assertThatThrownBy(() -> SnapshotJson.STANDARD.write(new OfJackson2("Ada"), OfJackson2.class))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(remedy);
    assertThatThrownBy(() -> read("{'firstName':'Ada'}", OfJackson2.class))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(remedy);
  }

  @Test
  void missingFieldErrorNamesTheField() {
    assertThatThrownBy(() -> read("{'note':null}", Cart.class)).hasMessageContaining("[lines]");
    assertThatThrownBy(() -> read("{'lines':[]}", Cart.class)).hasMessageContaining("[note]");
    assertThatThrownBy(() -> read("{'lines':[{'count':1}],'note':'a'}", Cart.class))
        .hasMessageContaining("[note]");
    assertThatThrownBy(() -> read("{'note':'a'}", Line.class)).hasMessageContaining("count");
    assertThatThrownBy(() -> read("{}", Counter.class)).hasMessageContaining("[count]");
  }
}
