package io.varve.node.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.testing.NodePackages;
import io.varve.testing.ProgramRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Schemas that zod and TypeBox generate are accepted, and decide as they do in Ajv. */
@Tag("integration")
class AjvAgreementTest {
  @Test
  void verdictsEqualAjvs(@TempDir Path directory) throws IOException, InterruptedException {
    NodePackages.install(Path.of("src/test/node/schemas"), directory);
    ProgramRun run = ProgramRun.of(directory, Duration.ofMinutes(2), "node", "cases.mjs");
    assertThat(run.exit()).as(run.output()).isZero();
    JsonNode cases =
        SchemaJsonReader.read(
            ByteString.copyFrom(Files.readAllBytes(directory.resolve("cases.json"))));

    assertThat(cases).isNotEmpty();
    for (JsonNode each : cases) {
      JsonNode document = each.get("schema");
      CompiledSchema schema = SchemaCompiler.compileNew(document, SchemaDialect.ECMASCRIPT);
      Predicate<JsonNode> passes =
          value -> schema.check("", SchemaJsonReader.write(value), Steps.forPayload(0)).isEmpty();
      assertThat(each.get("valid")).as("valid for %s", document).isNotEmpty().allMatch(passes);
      assertThat(each.get("invalid")).as("invalid for %s", document).isNotEmpty().noneMatch(passes);
    }
  }
}
