package io.varve.statemachine.fields;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.ErasedFields;
import io.varve.statemachine.model.ModelRedaction;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RedactionTest {
  private static final List<String> POINTERS =
      List.of(
          "/a", "/a", "/b", "/a/a", "/0", "/1/a", "/a/0", "/00", "/", "/ä", "/a~1~0", "/*", "/*/a",
          "/a/*", "/*/*/b");

  @Test
  void agreesWithJacksonOnEveryByteOfGeneratedAndDamagedJson() {
    RandomJson texts = new RandomJson(new Random(119));
    int changed = 0;
    int refused = 0;
    for (int i = 0; i < 20_000; i++) {
      String json = i % 3 == 0 ? texts.damaged(texts.json(3)) : texts.json(4);
      List<String> pointers = Stream.generate(() -> texts.pick(POINTERS)).limit(1 + i % 2).toList();
      Optional<String> expected = ModelRedaction.apply(json, pointers);
      Optional<String> actual;
      try {
        Redaction.Result result = apply(json, pointers);
        actual = Optional.of(result.parts().data().toStringUtf8());
        assertThat(result.matched().isEmpty()).isEqualTo(actual.get().equals(json));
        assertThat(apply(actual.get(), pointers).matched().isEmpty()).as("a repetition").isTrue();
        changed += result.matched().isEmpty() ? 0 : 1;
      } catch (Redaction.Refusal refusal) {
        actual = Optional.empty();
        refused++;
      }
      assertThat(actual).as("%s in %s", pointers, json).isEqualTo(expected);
    }
    assertThat(List.of(changed, refused)).allMatch(count -> count > 2_000);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /n   | { "n" : "A" ,"sum":1.10e400 }    | { "n" : null ,"sum":1.10e400 }
          /n   | {"n":"A","\\u006e":[1],"o":{"n":2}} | {"n":null,"\\u006e":null,"o":{"n":2}}
          /*/n | [{"n":1},{"m":2},3]              | [{"n":null},{"m":2},3]
          /n   | '\uFEFF{"n":1}'                   | '\uFEFF{"n":null}'
          """)
  void nullsEveryDuplicateAndKeepsAllOtherBytes(String pointer, String before, String after)
      throws Redaction.Refusal {
    assertThat(apply(before, List.of(pointer)).parts().data().toStringUtf8()).isEqualTo(after);
  }

  @Test
  void refusalsSayWhy() {
    assertThatThrownBy(() -> apply("Ada", List.of("/n")))
        .hasMessageStartingWith("its payload is not JSON");
    assertThatThrownBy(() -> apply("[{\"n\":1}]", List.of("/n"))).hasMessageContaining("put /*");
    assertThatThrownBy(() -> apply("[" + "1,".repeat(30_000) + "1]", List.of("/*")))
        .hasMessageContaining("would grow");
  }

  @Test
  void matchesAreNumberedByKindUpToTheLimit() throws Redaction.Refusal {
    ErasedFields.Builder fields = ErasedFields.newBuilder().addMetadata("/m").addTagNames("x");
    IntStream.range(0, Redaction.MAX_FIELDS).forEach(i -> fields.addData("/f" + i));

    Redaction.Result result =
        new Redaction(fields.addTagNames("email").build())
            .apply(
                new Redaction.Parts(
                    List.of("email:a", "email", "emails:b", "email:c:d"),
                    ByteString.copyFromUtf8("{\"f31\":1,\"f0\":null}"),
                    ByteString.copyFromUtf8("{\"m\":1}")));

    assertThat(result.matched().stream()).containsExactly(31, 32, 34);
    assertThat(result.parts().tags()).containsExactly("email", "emails:b");
  }

  private static Redaction.Result apply(String json, List<String> pointers)
      throws Redaction.Refusal {
    return new Redaction(ErasedFields.newBuilder().addAllData(pointers).build())
        .apply(new Redaction.Parts(List.of(), ByteString.copyFromUtf8(json), ByteString.EMPTY));
  }
}
