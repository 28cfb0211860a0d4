package io.varve.client.serialization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializable;
import com.fasterxml.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.EnumNaming;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.varve.client.Bytes;
import io.varve.client.commands.EventType;
import io.varve.client.commands.Personal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.PropertyNamingStrategies;

class Jackson2CheckTest {
  private static final String ANNOTATION = "use @tools.jackson.databind.annotation.";
  private static final String NODE = "use the class from tools.jackson.databind";

  @JsonNaming(SnakeCaseStrategy.class)
  interface Named {}

  @EventType
  record Inherited(String firstName) implements Named {}

  record OnComponent(@JsonSerialize(as = Number.class) Long amount) {}

  record Within(List<OnComponent> parts) {}

  static final class OnHiddenGetter {
    @JsonSerialize
    String getComputed() {
      return "c";
    }
  }

  static final class OnSetter {
    @JsonDeserialize(as = Long.class)
    void setAmount(Number amount) {}
  }

  @EnumNaming(com.fasterxml.jackson.databind.EnumNamingStrategies.LowerCaseStrategy.class)
  enum Size {
    SMALL
  }

  record WithEnum(Size size) {}

  record WithKey(Map<Size, Integer> counts) {}

  record WithNode(JsonNode details) {}

  record Price(long cents) implements JsonSerializable {
    @Override
    public void serialize(JsonGenerator json, SerializerProvider provider) {}

    @Override
    public void serializeWithType(
        JsonGenerator json, SerializerProvider provider, TypeSerializer type) {}
  }

  static Stream<Arguments> refused() {
    return Stream.of(
        Arguments.of(new Inherited("Ada"), ANNOTATION + "JsonNaming"),
        Arguments.of(new OnComponent(1L), ANNOTATION + "JsonSerialize"),
        Arguments.of(new Within(List.of(new OnComponent(1L))), ANNOTATION + "JsonSerialize"),
        Arguments.of(new OnHiddenGetter(), ANNOTATION + "JsonSerialize"),
        Arguments.of(new OnSetter(), ANNOTATION + "JsonDeserialize"),
        Arguments.of(new WithEnum(Size.SMALL), ANNOTATION + "EnumNaming"),
        Arguments.of(new WithKey(Map.of(Size.SMALL, 1)), ANNOTATION + "EnumNaming"),
        Arguments.of(new Price(150), NODE),
        Arguments.of(new WithNode(JsonNodeFactory.instance.objectNode()), NODE));
  }

  @ParameterizedTest
  @MethodSource("refused")
  void isNeitherWrittenNorRead(Object value, String remedy) {
    for (var json : List.of(JsonEventSerializer.standard(), JsonEventSerializer.lenient())) {
      assertThatThrownBy(() -> json.serialize(value)).hasMessageContaining(remedy);
      assertThatThrownBy(() -> json.deserialize(Bytes.utf8("{}"), value.getClass()))
          .hasMessageContaining(remedy);
    }
  }

  @Test
  void nodeInUntypedValueIsNotWritten() {
    Object value = Map.of("details", JsonNodeFactory.instance.arrayNode().add(1));

    assertThatThrownBy(() -> JsonEventSerializer.standard().serialize(value))
        .hasMessageContaining(NODE);
  }

  @EventType
  record Marked(@Personal Optional<String> firstName) implements Named {}

  @Test
  void personalFieldsAndSchemasAreNotDerived() {
    assertThatThrownBy(() -> EventTypes.of(Marked.class).personalFields())
        .hasMessageContaining(ANNOTATION + "JsonNaming");
    assertThatThrownBy(() -> RecordSchema.of(Inherited.class))
        .hasMessageContaining(ANNOTATION + "JsonNaming");
  }

  @tools.jackson.databind.annotation.JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
  interface Counterpart {}

  record Both(String firstName) implements Named, Counterpart {}

  @Test
  void counterpartOnTheClassOrInAMixInIsAccepted() throws Exception {
    var mixedIn =
        EventCodec.json(
            EventTypes.of(Inherited.class)
                .customizeJson(mapper -> mapper.addMixIn(Inherited.class, Counterpart.class)));

    assertThat(JsonEventSerializer.standard().serialize(new Both("Ada")).toUtf8())
        .isEqualTo("{\"first_name\":\"Ada\"}");
    assertThat(mixedIn.encode("s", new Inherited("Ada")).build().data().toUtf8())
        .isEqualTo("{\"first_name\":\"Ada\"}");
  }
}
