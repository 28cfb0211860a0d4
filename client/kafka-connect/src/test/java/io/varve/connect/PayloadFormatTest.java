package io.varve.connect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.header.ConnectHeaders;
import org.apache.kafka.connect.header.Headers;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PayloadFormatTest {
  private final Headers headers = new ConnectHeaders();

  private static Event event(Bytes data, String contentType) {
    return NewEvent.builder("s", "T")
        .data(data)
        .contentType(contentType)
        .build()
        .recordedAt(1, 1, Instant.EPOCH);
  }

  private SchemaAndValue json(String data, String contentType) {
    return PayloadFormat.JSON.convert(event(Bytes.utf8(data), contentType), headers).orElseThrow();
  }

  @ParameterizedTest
  @CsvSource({
    "org.apache.kafka.connect.json.JsonConverter, JSON",
    "Json, JSON",
    "StringConverter, TEXT",
    "org.apache.kafka.connect.converters.ByteArrayConverter, BYTES",
    "com.example.AvroConverter, BYTES"
  })
  void formatFollowsTheConverter(String converter, PayloadFormat format) {
    assertThat(PayloadFormat.forConverter(converter)).isEqualTo(format);
  }

  @Test
  void bytesThatOnlyALenientParserTakesForJsonStayBytes() {
    byte[] deep = ("[".repeat(1_000) + "]".repeat(1_000)).getBytes(UTF_8);
    for (byte[] data :
        List.of(
            new byte[] {10},
            new byte[] {0, '1'},
            new byte[] {'"', (byte) 0xc0, (byte) 0xaf, '"'},
            deep)) {
      assertThat(
              PayloadFormat.JSON
                  .convert(event(Bytes.wrap(data), ""), headers)
                  .orElseThrow()
                  .value())
          .isEqualTo(data);
    }
  }

  @Test
  void jsonBecomesMapsAndLists() {
    assertThat(
            json("{\"a\":[1,0.1,true,null,\"x\"]}", "application/ld+json; charset=utf-8").value())
        .isEqualTo(Map.of("a", Arrays.asList(1L, 0.1, true, null, "x")));
    assertThat(headers).isEmpty();
  }

  @Test
  void numberThatWouldLoseDigitsBecomesText() {
    assertThat(json("[9223372036854775808, 1234567890.12345678901, 1e400, 2e23]", "").value())
        .isEqualTo(
            List.of(
                "9223372036854775808", "1234567890.12345678901", "1E+400", Double.valueOf("2e23")));
  }

  @Test
  void emptyAndNullPayloadsAreNotTombstones() {
    assertThat(json("", "").value()).isEqualTo(Map.of());
    assertThat(json("null", "").schema()).isNotNull();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"12|text/plain", "1 2|''", "{\"a\":1,\"a\":2}|application/json", "{|''"})
  void otherPayloadsStayWholeAndAreMarked(String data, String contentType) {
    assertThat(json(data, contentType).value()).isEqualTo(Bytes.utf8(data).toByteArray());
    assertThat(headers.lastWithName("varve_encoding").value()).isEqualTo("base64");
  }

  @Test
  void textRefusesOtherEncodings() {
    assertThat(PayloadFormat.TEXT.convert(event(Bytes.wrap(new byte[] {-1}), ""), headers))
        .isEmpty();
    assertThat(PayloadFormat.TEXT.convert(event(Bytes.utf8("Zoë"), ""), headers))
        .map(SchemaAndValue::value)
        .contains("Zoë");
  }
}
