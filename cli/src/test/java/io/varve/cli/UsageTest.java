package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class UsageTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--help",
        "append --help",
        "read --help",
        "tail --help",
        "source --help",
        "head --help",
        "latest --help",
        "import --help",
        "export --help",
        "verify --help",
        "completion --help",
        "cluster --help",
        "cluster describe --help",
        "token --help",
        "token keygen --help",
        "token register --help",
        "token grant --help",
        "token revoke --help",
        "token list --help",
        "bench --help",
        "bench append --help",
        "bench read --help",
        "bench command --help",
        "bench subscribe --help",
        "--json head -h"
      })
  void helpPrintsUsageToStdoutAndExitsZero(String line) {
    Cli.Result result = new Cli().run(line.split(" "));

    assertThat(result.exit()).isZero();
    assertThat(result.out()).startsWith("Usage: varve");
    assertThat(result.err()).isEmpty();
  }

  @Test
  void versionFlagWorksWithoutCommand() {
    Cli.Result result = new Cli().run("--version");

    assertThat(result.exit()).isZero();
    assertThat(result.out()).startsWith("varve ").hasLineCount(1);
    assertThat(result.err()).isEmpty();
  }

  @Test
  void unknownLogFormatIsRejected() {
    Cli.Result result = new Cli().with("VARVE_LOG_FORMAT", "jsn").run("head");

    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.err()).isEqualTo("varve: VARVE_LOG_FORMAT must be text or json, not 'jsn'\n");
  }

  static Stream<Arguments> mistakes() {
    String filter = "{\"anyOf\":[{\"source\":\"s\"}]}";
    return Stream.of(
        mistake("a command is missing"),
        mistake("a command is missing", "cluster"),
        mistake("a command is missing", "token"),
        mistake("Missing required option: '--out=FILE'", "token", "keygen"),
        mistake("give exactly one of --client, --jti and --user", "token", "revoke"),
        mistake("--client: a client id must be", "token", "revoke", "--client", "x"),
        mistake("Invalid value for option '--jti'", "token", "revoke", "--jti", "x"),
        mistake(
            "name at least one of --read, --append, --name",
            "token",
            "grant",
            "--client",
            "NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs"),
        mistake(
            "--read, --append, --append-type, --append-tag, --log: a prefix to append needs no wildcard: write 'a/'",
            "token",
            "register",
            "--public-key",
            "x",
            "--append",
            "a/*"),
        mistake("'nonsense'", "nonsense"),
        mistake("Did you mean 'append'?", "apend"),
        mistake("Did you mean 'list'?", "log", "lsit"),
        mistake("Did you mean '--source'?", "read", "--soruce=a"),
        mistake("Did you mean '--target'?", "head", "--tar", "a:1"),
        mistake("Unknown option: '--nonsense'\nTry", "head", "--nonsense"),
        mistake("Missing required options: '--source=S', '--type=T'", "append"),
        mistake("--expected-version must be a version", append("--expected-version", "-1")),
        mistake("--expected-version must be a version", append("--expected-version", "some")),
        mistake("--scope: a scope needs \"after\"", append("--scope", filter)),
        mistake(
            "--scope: a scope cannot have \"exceptTypes\"",
            append("--scope", "{\"exceptTypes\":[\"T\"],\"after\":0}")),
        mistake("--data is not JSON", append("--data", "{")),
        // The JVM decodes invalid bytes as U+FFFD.
        mistake("'K\uFFFDln' is not valid in this locale's encoding", "source", "K\uFFFDln"),
        mistake("--known-position needs --append-id", append("--known-position", "1")),
        mistake("Invalid value for option '--append-id'", append("--append-id", "x")),
        mistake("exclude each other", "read", "--source", "s", "--filter", filter),
        mistake(
            "--filter: an item has no field 'tag'",
            "read",
            "--filter",
            "{\"anyOf\":[{\"tag\":\"x\"}]}"),
        mistake("--from: the first position is 1", "read", "--from", "0"),
        mistake("--limit must be 1 or more", "read", "--limit", "0"),
        mistake("--from must be a position (1 or more) or 'head'", "tail", "--from", "now"),
        mistake("Missing required parameter: 'S'", "source"),
        mistake("--in-flight must be 1 to 65536: 0", "bench", "append", "--in-flight", "0"),
        mistake("--sources must be 256", "bench", "append", "--sources", "255"),
        mistake("--seconds must be more than 0", "bench", "append", "--seconds", "0"),
        mistake(
            "--warmup must be auto, a number of seconds or", "bench", "command", "--warmup", "x"),
        mistake("--deadline must be 1ms to 1d: 25h", "head", "--deadline=25h"),
        mistake("'--deadline': must be a number of seconds or a duration", "head", "--deadline=1w"),
        mistake("from 1ms to 1d: -1", "head", "--deadline=-1"),
        mistake("100 years: 999999999d", "cluster", "replace", "a", "b", "--wait=999999999d"),
        mistake(
            "--max-age must be whole seconds: 60500ms",
            "rule",
            "set",
            "--prefix=p",
            "--max-age=60500ms"),
        mistake(
            "--expires must be whole seconds: 500ms",
            "access",
            "create",
            "a",
            "--rights=read",
            "--expires=500ms"),
        mistake(
            "--work-directory is not a directory",
            "log",
            "restore",
            "b",
            "--from=a",
            "--as=b",
            "--work-directory=none"),
        mistake("--tls-cert and --tls-key must be given together", "head", "--tls-cert", "x"));
  }

  @ParameterizedTest
  @MethodSource("mistakes")
  void invalidArgumentsAreUsageErrorsWithReason(String why, String[] arguments) {
    Cli.Result result = new Cli().run(arguments);

    assertThat(result.err()).startsWith("varve: ").contains(why).contains("--help'");
    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.out()).isEmpty();
  }

  @Test
  void usageErrorIsPrintedAsJsonWithJsonFlag() {
    Cli.Result result = new Cli().run("--json", "read", "--limit", "0");

    assertThat(result.exit()).isEqualTo(2);
    assertThat(result.onlyJson().get("outcome").asString()).isEqualTo("error");
    assertThat(result.onlyJson().get("code").asString()).isEqualTo("USAGE");
    assertThat(result.onlyJson().get("message").asString()).contains("--limit must be 1 or more");
    assertThat(result.onlyJson().get("field").asString()).isEmpty();
  }

  private static String[] append(String... more) {
    return Stream.concat(Stream.of("append", "--source", "s", "--type", "T"), Stream.of(more))
        .toArray(String[]::new);
  }

  private static Arguments mistake(String why, String... arguments) {
    return Arguments.of(why, arguments);
  }
}
