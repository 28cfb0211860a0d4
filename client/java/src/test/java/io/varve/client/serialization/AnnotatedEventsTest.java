package io.varve.client.serialization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventType;
import java.time.LocalTime;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonNaming;
import tools.jackson.databind.annotation.JsonPOJOBuilder;

/** A Jackson annotation excuses only the data that it omits or converts. */
class AnnotatedEventsTest {
  private static final EventCodec CODEC = EventCodec.json(EventTypes.none());

  /** Is read back with its prefix twice. */
  record Sku(String code) implements EventSourceId {
    @Override
    public String value() {
      return "stock/" + code;
    }
  }

  private static final Sku PIE = new Sku("pie");

  @EventType
  record AliasOnOther(Sku sku, @JsonAlias("count") int quantity) {}

  @EventType
  record RenamedItself(@JsonProperty("item") @JsonAlias("article") Sku sku) {}

  @EventType
  record IgnoresOther(Sku sku, @JsonIgnore String note) {}

  @EventType
  @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  record AnnotatedClass(Sku sku) {}

  /** As Lombok's {@code @Jacksonized} generates it. */
  @EventType
  @JsonDeserialize(builder = Built.Builder.class)
  static final class Built {
    final Sku sku;

    Built(Sku sku) {
      this.sku = sku;
    }

    @JsonPOJOBuilder(withPrefix = "")
    static final class Builder {
      private Sku sku = PIE;

      Builder sku(Sku value) {
        sku = value;
        return this;
      }

      Built build() {
        return new Built(sku);
      }
    }
  }

  static Stream<Object> misread() {
    return Stream.of(
        new AliasOnOther(PIE, 1),
        new RenamedItself(PIE),
        new IgnoresOther(PIE, "note"),
        new AnnotatedClass(PIE),
        new Built(PIE));
  }

  @ParameterizedTest
  @MethodSource("misread")
  void misreadFieldIsRefusedDespiteAnnotations(Object event) {
    assertThatThrownBy(() -> CODEC.encode("s", event))
        .isInstanceOf(EventSerializationException.class)
        .hasMessageContaining(".sku is the String stock/pie");
  }

  @EventType
  @JsonIgnoreProperties("secret")
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  record Lossy(
      @JsonIgnore String note,
      String secret,
      List<String> lines,
      @JsonInclude(content = JsonInclude.Include.NON_NULL) Map<String, String> extras,
      @JsonProperty(access = JsonProperty.Access.WRITE_ONLY) String password,
      @JsonFormat(pattern = "HH:mm") LocalTime at) {}

  @Test
  void dataThatAnnotationsOmitOrConvertIsAccepted() {
    var event =
        new Lossy(
            "note",
            "secret",
            List.of(),
            Collections.singletonMap("none", null),
            "password",
            LocalTime.of(9, 30, 15));

    assertThat(CODEC.encode("s", event).build().data().toUtf8())
        .isEqualTo("{\"extras\":{},\"at\":\"09:30\"}");
  }
}
