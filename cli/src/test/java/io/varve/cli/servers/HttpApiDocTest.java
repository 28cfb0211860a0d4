package io.varve.cli.servers;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.DocumentedCommands;
import io.varve.cli.ReservedPorts;
import io.varve.demo.DemoPorts;
import io.varve.gateway.Gateway;
import io.varve.testing.Checkout;
import io.varve.testing.Elections;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs the commands of {@code docs/http-api.md} in order, in one shell, against a new {@code varve
 * demo}. Each must succeed and print the documented response.
 */
@Tag("system")
@Elections
class HttpApiDocTest {
  private static final Path PAGE = Checkout.file("docs/http-api.md");
  private static final Pattern BLOCK =
      Pattern.compile(
          "^```sh\\n(.*?)^```\\n(?:\\n```json\\n(.*?)^```)?", Pattern.MULTILINE | Pattern.DOTALL);
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Separates the outputs of consecutive commands. */
  private static final String END = "\u0004";

  /** The fields that differ between runs. */
  private static final List<String> VARIABLE = List.of("logIdentity", "recorded", "clientId");

  @TempDir Path directory;

  @Test
  void everyCommandPrintsDocumentedResponse() throws Exception {
    DemoPorts ports = ReservedPorts.forDemo();
    List<String> commands = new ArrayList<>();
    List<String> shown = new ArrayList<>();
    Matcher blocks = BLOCK.matcher(Files.readString(PAGE));
    while (blocks.find()) {
      commands.add(blocks.group(1));
      shown.add(blocks.group(2) == null ? "" : blocks.group(2));
    }
    assertThat(commands).hasSizeGreaterThan(15);
    // The page uses the demo's default address, but this demo listens elsewhere.
    String typed = String.join("printf '" + END + "'\n", commands);
    String here = typed.replace(DemoPorts.defaults().httpAddress(), ports.httpAddress());
    assertThat(here).isNotEqualTo(typed);

    String[] answers = typed(here, ports).split(END, -1);

    assertThat(answers).hasSameSizeAs(commands);
    assertThat(answers[0])
        .as("the first command, which gets a token")
        .contains("created the key of");
    for (int i = 1; i < answers.length; i++) {
      assertThat(comparable(answers[i])).as(commands.get(i)).isEqualTo(comparable(shown.get(i)));
    }
  }

  @Test
  void pageListsEveryRouteAndProblemCode() throws IOException {
    String page = Files.readString(PAGE);
    JsonNode api;
    try (InputStream in = Gateway.class.getResourceAsStream("static/openapi.json")) {
      api = JSON.readTree(in);
    }

    for (Map.Entry<String, JsonNode> path : api.path("paths").properties()) {
      assertThat(page).contains(path.getKey().replaceAll("/\\{.*", ""));
    }
    JsonNode codes = api.at("/components/schemas/Problem/properties/code/enum");
    assertThat(codes).isNotEmpty();
    codes.forEach(code -> {
      if (!List.of("INTERNAL", "UNIMPLEMENTED").contains(code.asString())) {
        assertThat(page).contains("`" + code.asString() + "`");
      }
    });
  }

  /** Runs commands against a new demo cluster, and returns their output. */
  private String typed(String commands, DemoPorts ports) throws Exception {
    Cli.Running demo =
        new Cli()
            .start(
                "demo",
                "--data",
                directory.resolve("data").toString(),
                "--port-base",
                Integer.toString(ports.base()));
    try {
      Eventually.holds(() -> demo.out().startsWith("ready ") || demo.result().isDone());
      assertThat(demo.result()).as(demo::err).isNotDone();
      return new DocumentedCommands(directory)
          .run(commands, Map.of("HOME", directory.toString(), "no_proxy", "*"));
    } finally {
      demo.stop();
      demo.result().get(1, TimeUnit.MINUTES);
    }
  }

  private static JsonNode comparable(String json) throws IOException {
    JsonNode node = JSON.readTree(json);
    blank(node);
    return node;
  }

  private static void blank(JsonNode node) {
    if (node instanceof ObjectNode object) {
      for (String field : VARIABLE) {
        if (object.has(field)) {
          object.put(field, "");
        }
      }
    }
    node.forEach(HttpApiDocTest::blank);
  }
}
