package io.varve.readmodels;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Eventually;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import tools.jackson.databind.json.JsonMapper;

/** The service's instances. Whenever one reports itself current, the oracle checks its tables. */
final class Fleet implements AutoCloseable {
  private final List<String> command;
  private final Path output;
  private final ShopLog log;
  private final ShopDatabase database;
  private final List<Instance> running = new ArrayList<>();

  Fleet(List<String> command, Path output, ShopLog log, ShopDatabase database) {
    this.command = command;
    this.output = output;
    this.log = log;
    this.database = database;
  }

  List<Instance> instances() {
    return List.copyOf(running);
  }

  Instance start(Release release) {
    try {
      ProcessBuilder process =
          new ProcessBuilder(command).redirectError(Redirect.appendTo(output.toFile()));
      process.environment().put("VARVE_TARGET", log.target());
      process.environment().put("DATABASE_URL", database.uri);
      process.environment().put("RELEASE", new JsonMapper().writeValueAsString(release));
      running.add(new Instance(release, process.start()));
      return running.get(running.size() - 1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void stop(Instance instance) {
    instance.stop();
    running.remove(instance);
  }

  void kill(Instance instance) {
    instance.kill();
    running.remove(instance);
  }

  void checkTables(Instance instance) {
    try {
      log.oracle.check(database.rows(instance.release.name()));
      log.oracle.checkBuyers(database.buyers(instance.release.name()));
    } catch (AssertionError wrong) {
      throw new AssertionError(instance + " claims to be current. " + wrong.getMessage(), wrong);
    }
  }

  /** Waits once for the last event; empty if the instance is current, and otherwise the error. */
  Optional<String> probe(Instance instance) {
    Optional<String> error = instance.await(log.oracle.lastPosition());
    if (error.isEmpty()) {
      checkTables(instance);
    }
    return error;
  }

  void awaitCurrent(Instance instance) {
    Eventually.holds(
        instance + " to become current",
        Eventually.TIMEOUT,
        () -> probe(instance).isEmpty(),
        () -> probe(instance) + ", with the failure: " + instance.failure());
  }

  /** Waits until some instances report a failure, in their health and in a wait. */
  void awaitFailure(List<Instance> among, String pattern) {
    String regex = "(?s).*(" + pattern + ").*";
    Eventually.holds(
        "a failure that matches " + pattern,
        Eventually.TIMEOUT,
        () ->
            among.stream()
                .anyMatch(
                    one -> probe(one).orElse("").matches(regex) && one.failure().matches(regex)),
        () ->
            among.stream()
                .map(one -> "the wait: " + probe(one) + ", health: " + one.failure())
                .collect(Collectors.joining("; ")));
  }

  /** Checks that no instance is current, and that each comes to say so in its lag. */
  void awaitLag() {
    for (Instance instance : running) {
      assertThat(probe(instance)).as("the error of a wait in %s", instance).isPresent();
      Eventually.holds("a lag in " + instance, () -> instance.lag() > 0);
    }
  }

  /** After {@link #awaitLag}, the end of the lag is a claim to be current. */
  void awaitEndOfLag() {
    Instance current =
        Eventually.value(
            "a lag of 0",
            Eventually.TIMEOUT,
            () -> running.stream().filter(one -> one.lag() == 0).findFirst());
    checkTables(current);
  }

  @Override
  public void close() {
    running.forEach(Instance::kill);
  }
}
