package io.varve.statemachine.fields;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.StoredIndex;
import io.varve.proto.v1.IndexDefinition;
import io.varve.proto.v1.IndexField;
import io.varve.statemachine.model.ModelValues;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;

class FieldExtractorTest {
  private static final ObjectMapper JACKSON =
      JsonMapper.builder().enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS).build();
  private static final List<String> POINTERS =
      List.of("", "/a", "/a", "/b", "/a/a", "/0", "/1/a", "/a/0", "/00", "/", "/ä", "/a~1~0");
  private static final String UNINDEXABLE = "(unindexable)";

  private final Random random = new Random(73);
  private final RandomJson texts = new RandomJson(random);

  @Test
  @Tag("integration")
  void agreesWithJacksonOnGeneratedAndDamagedJson() {
    int withValues = 0;
    for (int i = 0; i < 40_000; i++) {
      String json = i % 2 == 0 ? texts.json(3) : texts.damaged(texts.json(3));
      String pointer = texts.pick(POINTERS);
      Set<String> expected = byJackson(json, pointer);
      assertThat(extract(json, pointer)).as("%s in %s", pointer, json).isEqualTo(expected);
      String other = texts.pick(POINTERS);
      assertThat(extract(ByteString.copyFromUtf8(json), pointer, other))
          .as("%s and %s in %s", pointer, other, json)
          .isEqualTo(Sets.union(expected, byJackson(json, other)));
      withValues += Set.of(UNINDEXABLE).containsAll(expected) ? 0 : 1;
    }
    assertThat(withValues).isGreaterThan(1_000);
  }

  @Test
  void indexesThatShareAScanGetTheValuesOfTheirOwnPointers() {
    List<IndexDefinition> definitions =
        POINTERS.stream()
            .map(pointer ->
                IndexDefinition.newBuilder()
                    .addFields(IndexField.newBuilder().setData(pointer))
                    .build())
            .toList();
    FieldExtractor extractor = extractor(definitions);
    for (int i = 0; i < 3_000; i++) {
      String json = texts.json(3);
      FieldExtractor.EventFields fields =
          extractor.of("T", "", ByteString.copyFromUtf8(json), ByteString.EMPTY);
      for (int index = 0; index < POINTERS.size(); index++) {
        assertThat(described(fields.valuesIn(index)))
            .as("%s in %s", POINTERS.get(index), json)
            .isEqualTo(byJackson(json, POINTERS.get(index)));
      }
    }
  }

  @Test
  void firstValuesOfSeveralFieldsCountInTheOrderOfDataMetadataAndId() {
    IndexDefinition.Builder definition = IndexDefinition.newBuilder();
    definition.addFieldsBuilder().setId(true);
    definition.addFieldsBuilder().setMetadata("");
    definition.addFieldsBuilder().setData("/b");
    definition.addFieldsBuilder().setData("/a");
    FieldExtractor extractor = extractor(List.of(definition.build()));
    List<Integer> numbers = IntStream.range(0, 127).boxed().toList();
    ByteString data = ByteString.copyFromUtf8("{\"a\":" + numbers + ",\"b\":[126,5]}");

    FieldValues full = extractor.of("T", "7", data, ByteString.copyFromUtf8("[0,200]")).valuesIn(0);
    FieldValues over =
        extractor.of("T", "", data, ByteString.copyFromUtf8("[200,201]")).valuesIn(0);

    assertThat(full.values()).startsWith("126", "5", "0").endsWith("125", "200").hasSize(128);
    assertThat(full.isUnindexable()).isFalse();
    assertThat(over.values()).containsExactlyElementsOf(full.values());
    assertThat(over.isUnindexable()).isTrue();
  }

  @Test
  void arbitraryBytesYieldOnlyValidValues() {
    for (int i = 0; i < 40_000; i++) {
      byte[] bytes = texts.json(3).getBytes(StandardCharsets.UTF_8);
      for (int changes = i % 10 == 0 ? bytes.length : 1; changes > 0; changes--) {
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      }
      ByteString data =
          ByteString.copyFrom(
              bytes, 0, i % 3 == 0 ? 1 + random.nextInt(bytes.length) : bytes.length);
      Set<String> found = extract(data, texts.pick(POINTERS));
      assertThat(found).allMatch(FieldValues::isValue);
      if (!data.isValidUtf8()) {
        assertThat(found).containsExactly(UNINDEXABLE);
      }
    }
  }

  @Test
  void limitsAreThoseOfTheStorageFormat() {
    assertThat(extract("[1," + "[".repeat(255) + "]".repeat(256), "/0")).containsExactly("1");
    assertThat(extract("[1," + "[".repeat(256) + "]".repeat(257), "/0"))
        .containsExactly(UNINDEXABLE);
    assertThat(extract("\uFEFF\"" + "ä".repeat(256) + '"', "")).containsExactly("ä".repeat(256));
    assertThat(extract("1e+099", "")).containsExactly("1" + "0".repeat(99));
    assertThat(extract(IntStream.range(0, 128).boxed().toList().toString(), ""))
        .hasSize(128)
        .contains("127");
    assertThat(extract(IntStream.range(0, 100_000).boxed().toList().toString(), ""))
        .hasSize(129)
        .contains("127", UNINDEXABLE);
    for (String json :
        List.of(
            "[".repeat(1 << 20),
            "{\"a\":".repeat(200_000),
            "9".repeat(1 << 20),
            "1." + "0".repeat(1 << 20),
            "1e100",
            "1e2147483648",
            "1e-999999999",
            "\"x" + "ä".repeat(256) + '"')) {
      assertThat(extract(json, "")).containsExactly(UNINDEXABLE);
    }
  }

  @Test
  void joinsTheFieldsOfATypeAndIgnoresOnlyAsciiCase() {
    IndexDefinition.Builder definition = IndexDefinition.newBuilder().setIgnoreCase(true);
    definition.addFieldsBuilder().setData("/a").addTypes("A");
    definition.addFieldsBuilder().setMetadata("/a").addTypes("B");
    definition.addFieldsBuilder().setId(true);
    FieldExtractor extractor = extractor(List.of(definition.build()));
    ByteString data = ByteString.copyFromUtf8("{\"a\":[\"ÄB\",\"id\"]}");
    ByteString metadata = ByteString.copyFromUtf8("{\"a\":2}");

    assertThat(extractor.of("A", "ID", data, metadata).valuesIn(0).values())
        .containsExactly("Äb", "id");
    assertThat(extractor.of("B", "", data, metadata).valuesIn(0).values()).containsExactly("2");
    assertThat(extractor.of("C", "X", data, metadata).valuesIn(0).values()).containsExactly("x");
  }

  private static Set<String> extract(String json, String pointer) {
    return extract(ByteString.copyFromUtf8(json), pointer);
  }

  private static Set<String> extract(ByteString data, String... pointers) {
    IndexDefinition.Builder definition = IndexDefinition.newBuilder();
    for (String pointer : pointers) {
      definition.addFieldsBuilder().setData(pointer);
    }
    FieldValues values =
        extractor(List.of(definition.build())).of("T", "", data, ByteString.EMPTY).valuesIn(0);
    return described(values);
  }

  private static FieldExtractor extractor(List<IndexDefinition> definitions) {
    return new FieldExtractor(
        IntStream.range(0, definitions.size())
            .mapToObj(i ->
                StoredIndex.newBuilder().setNumber(i).setDefinition(definitions.get(i)).build())
            .toList());
  }

  private static Set<String> described(FieldValues values) {
    Set<String> found = new HashSet<>(values.values());
    if (values.isUnindexable()) {
      found.add(UNINDEXABLE);
    }
    return found;
  }

  private static Set<String> byJackson(String json, String pointer) {
    if (json.isEmpty()) {
      return Set.of();
    }
    JsonNode found;
    try {
      found = ModelValues.at(JACKSON.readValue(json, JsonNode.class), pointer);
    } catch (JacksonException | NumberFormatException e) {
      return Set.of(UNINDEXABLE);
    }
    Set<String> values = new HashSet<>();
    for (JsonNode one : found.isArray() ? found : List.of(found)) {
      if (one.isString()
          && StandardCharsets.UTF_8.newEncoder().canEncode(one.asString())
          && !one.asString().contains("\0")) {
        values.add(one.asString());
      } else if (one.canConvertToExactIntegral()) {
        values.add(one.bigIntegerValue().toString());
      } else if (!one.isNull() && !one.isMissingNode()) {
        values.add(UNINDEXABLE);
      }
    }
    values.remove("");
    return Set.copyOf(values);
  }
}
