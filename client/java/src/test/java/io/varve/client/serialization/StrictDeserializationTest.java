package io.varve.client.serialization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import io.varve.client.Bytes;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.exc.MismatchedInputException;

/**
 * Other writers' JSON is either deserialized without loss, or rejected with the property's name.
 */
class StrictDeserializationTest {

  enum Colour {
    RED,
    GREEN
  }

  record Any(
      Long whole,
      Byte tiny,
      BigInteger huge,
      Double real,
      Float single,
      Boolean flag,
      Character letter,
      Colour colour,
      UUID id,
      BigDecimal amount,
      Instant at,
      Date old,
      Duration took,
      LocalDate day,
      LocalDateTime local,
      OptionalLong maybe,
      List<Long> list,
      Map<String, Integer> map,
      Shape shape) {}

  @SuppressWarnings("ArrayRecordComponent")
  record Primitives(long[] wholes, float[] singles, byte[] bytes, boolean[] flags) {}

  sealed interface Shape permits Square {}

  @TypeName("square")
  record Square(long side) implements Shape {}

  record Invoiced(String customerId, BigDecimal amount) {}

  record Wrapped(String note, List<Invoiced> invoices) {}

  record Aliased(@JsonAlias("CustomerId") String customerId) {}

  record OnlyOptional(Optional<String> note) {}

  static final class Bean {
    String customerId = "";
  }

  private static <T> T read(String text, Class<T> type) throws Exception {
    return JsonEventSerializer.standard().deserialize(Bytes.utf8(text.replace('\'', '"')), type);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          whole  | 12.99
          whole  | '12.99'
          whole  | 9223372036854775808
          whole  | 1e999999999
          whole  | ''
          whole  | 'null'
          tiny   | 200
          tiny   | '200'
          huge   | 0.5
          real   | 9007199254740993
          real   | 1e400
          real   | 1e-400
          single | 1234567.89
          single | 16777217
          flag   | 7
          flag   | ''
          letter | 65
          colour | 1
          colour | '1'
          id     | ''
          amount | ''
          at     | 1700000000000
          at     | '1700000000000'
          at     | ''
          old    | 1700000000
          took   | 90
          day    | '2026-03-01T23:30:00Z'
          local  | '2026-03-01T23:30:00Z'
          maybe  | 1.5
          list   | [1, 2.5]
          map    | {'a': 2.5}
          shape  | {'side': 2.5, '@type': 'square'}
          """)
  void lossyCoercionIsRejectedWithPropertyName(String property, String value) {
    assertThatThrownBy(() -> read("{'" + property + "': " + value + "}", Any.class))
        .hasMessageContaining(property);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'wholes':[1.5]}",
        "{'wholes':[null]}",
        "{'singles':[16777217]}",
        "{'bytes':[200]}",
        "{'flags':[2]}"
      })
  void lossyCoercionOfArrayElementIsRejected(String json) {
    assertThatThrownBy(() -> read(json, Primitives.class))
        .isInstanceOf(MismatchedInputException.class);
  }

  @Test
  void losslessCoercionIsAccepted() throws Exception {
    Any any =
        read(
            "{'whole':1.2e1,'huge':'7','real':1152921504606847000,'single':0.1,'flag':1,'list':['9007199254740993']}",
            Any.class);
    assertThat(List.of(any.whole(), any.huge(), any.real(), any.single(), any.flag(), any.list()))
        .containsExactly(
            12L, BigInteger.valueOf(7), 0x1p60, 0.1f, true, List.of(9007199254740993L));
  }

  @Test
  void duplicatePropertyIsRejected() {
    assertThatThrownBy(() -> read("{'amount':1,'amount':100}", Invoiced.class))
        .hasMessageContainingAll("Duplicate", "amount");
  }

  @ParameterizedTest
  @ValueSource(strings = {"CustomerId", "customer_id", "customer-id", "CUSTOMER_ID", "customerID"})
  void otherNamingConventionIsRejectedWithRemedy(String spelling) {
    String json = "{'amount':5,'" + spelling + "':'ann'}";
    for (ThrowingCallable reading :
        List.<ThrowingCallable>of(
            () -> read(json, Invoiced.class),
            () -> read(json, Bean.class),
            () -> read("{'note':'n','invoices':[" + json + "]}", Wrapped.class))) {
      assertThatThrownBy(reading)
          .hasMessageContaining("'" + spelling + "' is spelled 'customerId'")
          .hasMessageContaining("@JsonAlias");
    }
  }

  @Test
  void payloadWithOnlyUnknownPropertiesIsRejected() {
    assertThatThrownBy(() -> read("{'data':{'customerId':'ann','amount':5}}", Invoiced.class))
        .hasMessageContaining("unknown property 'data'");
  }

  @Test
  void addedRemovedAndAliasedPropertiesAreAccepted() throws Exception {
    assertThat(read("{'later':1,'amount':5}", Invoiced.class))
        .isEqualTo(new Invoiced(null, new BigDecimal(5)));
    assertThat(read("{'earlier':1}", OnlyOptional.class))
        .isEqualTo(new OnlyOptional(Optional.empty()));
    assertThat(read("{'CustomerId':'ann'}", Aliased.class)).isEqualTo(new Aliased("ann"));
  }

  @Test
  void lenientSerializerAllowsLossyCoercion() throws Exception {
    Any any =
        JsonEventSerializer.lenient()
            .deserialize(Bytes.utf8("{\"whole\":12.99,\"Amount\":1}"), Any.class);
    assertThat(any.whole()).isEqualTo(12);
    assertThat(any.amount()).isNull();
  }
}
