package io.varve.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Eventually;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Lets a program make the calls of a {@link Scenario}: one line of JSON goes each way. */
final class ProcessDriver implements Scenario.Driver, AutoCloseable {
  private final Path errors;
  private final Process process;
  private final BufferedReader answers;

  /**
   * Starts the program.
   *
   * @param errors the file for its standard error
   */
  ProcessDriver(Path errors, String... command) throws IOException {
    this.errors = errors;
    this.process = new ProcessBuilder(command).redirectError(errors.toFile()).start();
    this.answers = process.inputReader(UTF_8);
  }

  @Override
  public List<String> perform(JsonNode call) throws IOException {
    process.getOutputStream().write((call + "\n").getBytes(UTF_8));
    process.getOutputStream().flush();
    Eventually.holds("the answer to " + call, () -> answers.ready() || !process.isAlive());
    String answer = answers.readLine();
    assertThat(answer).as("the answer to %s: %s", call, Files.readString(errors)).isNotNull();
    return Scenario.texts(new ObjectMapper().readTree(answer));
  }

  /** Fails unless the program ends by itself once its input ends. */
  void awaitEnd() throws IOException, InterruptedException {
    process.getOutputStream().close();
    assertThat(process.waitFor(Eventually.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).as(Files.readString(errors)).isZero();
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
