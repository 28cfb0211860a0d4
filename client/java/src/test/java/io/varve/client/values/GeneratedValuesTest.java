package io.varve.client.values;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.PythonPackage;
import io.varve.testing.TypeScriptPackage;
import io.varve.testing.seeds.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.ObjectMapper;

/** Random declarations and values, which each language writes and all three read. */
@Tag("system")
class GeneratedValuesTest {
  private static final int CASES = 150;

  /** JavaScript cannot tell a large double from an integer that it has already rounded. */
  private static final String UNSAFE_INTEGER =
      "expected number, received bigint); declare a large integer";

  @TempDir static Path root;
  private static Path typeScript;

  @BeforeAll
  static void build() throws IOException, InterruptedException {
    typeScript = TypeScriptPackage.build(Files.createDirectory(root.resolve("clone")));
  }

  private static List<Declarations> cases(long seed, Hazard hazard, int count) {
    Random random = new Random(seed);
    return IntStream.range(0, count)
        .mapToObj(i -> new Declarations("Case" + i, random.nextLong(), hazard))
        .toList();
  }

  private static Exchange exchange(List<Declarations> cases, PythonPackage python)
      throws IOException, ReflectiveOperationException {
    return new Exchange(cases, Files.createTempDirectory(root, "cases"), typeScript, python);
  }

  @Test
  @Tag("sample")
  void everyLanguageReadsWhatAnyHasWritten() {
    Seeds.random(1).forEach(seed -> assertThat(problems(seed, PythonPackage.DEBIAN)).isEmpty());
  }

  @Test
  void newestPydanticDoesSoToo() {
    Seeds.random(1).forEach(seed -> assertThat(problems(seed, PythonPackage.NEWEST)).isEmpty());
  }

  private static List<String> problems(long seed, PythonPackage python) throws Exception {
    List<Declarations> cases = cases(seed, Hazard.NONE, CASES);
    List<String> problems = new ArrayList<>();
    try (Exchange exchange = exchange(cases, python)) {
      for (Language writer : Language.values()) {
        List<Exchange.Written> written = exchange.write(writer);
        List<String> payloads = written.stream().map(Exchange.Written::payload).toList();
        for (Language reader : Language.values()) {
          List<String> differences = exchange.read(reader, payloads);
          for (int i = 0; i < CASES; i++) {
            String refusal = written.get(i).refusal();
            boolean isWrong =
                refusal.isEmpty()
                    ? !differences.get(i).isEmpty()
                    : reader == writer && !refusal.contains(UNSAFE_INTEGER);
            if (isWrong) {
              problems.add(
                  "%s to %s: %s\n  in %s\n  of %s"
                      .formatted(
                          writer,
                          reader,
                          refusal.isEmpty() ? differences.get(i) : refusal,
                          payloads.get(i),
                          cases.get(i).javaClasses));
            }
          }
        }
      }
    }
    return problems;
  }

  @Test
  void valueThatWouldChangeIsRefusedWithItsRemedy() {
    Seeds.random(1)
        .forEach(seed -> {
          for (Hazard hazard : Hazard.values()) {
            if (hazard != Hazard.NONE) {
              assertRefused(cases(seed, hazard, 20), hazard);
            }
          }
        });
  }

  private static void assertRefused(List<Declarations> cases, Hazard hazard) throws Exception {
    try (Exchange exchange = exchange(cases, PythonPackage.NEWEST)) {
      for (Language writer : Language.values()) {
        assertThat(exchange.write(writer))
            .as("%s in %s", hazard, writer)
            .allSatisfy(one -> assertThat(one.refusal()).contains(hazard.remedies.get(writer)));
      }
    }
  }

  @Test
  void everyReaderFindsAWriterThatRoundsNumbers() throws Exception {
    ObjectMapper rounding = new ObjectMapper();
    try (Exchange exchange = exchange(cases(1, Hazard.NONE, 40), PythonPackage.DEBIAN)) {
      List<String> payloads = new ArrayList<>();
      for (Exchange.Written one : exchange.write(Language.JAVA)) {
        payloads.add(rounding.writeValueAsString(rounding.readValue(one.payload(), Object.class)));
      }
      for (Language reader : Language.values()) {
        assertThat(exchange.read(reader, payloads))
            .as("%s", reader)
            .contains("")
            .anyMatch(difference -> difference.contains(" instead of "));
      }
    }
  }
}
