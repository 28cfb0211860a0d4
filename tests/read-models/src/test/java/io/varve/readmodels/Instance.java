package io.varve.readmodels;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Eventually;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A process of the service. It prints {@code > started} when it would serve requests, or its
 * startup has failed. Then it answers each line of its input, and stops at the end of that:
 *
 * <ul>
 *   <li>{@code await POSITION}: {@code > current}, or after a second {@code > ERROR}
 *   <li>{@code lag}: {@code > LAG}, or -1 if it reports none
 *   <li>{@code failure}: {@code > ERROR} with its causes, as its health check reports it; may be
 *       empty
 * </ul>
 */
final class Instance {
  private static final String ENDED = "the process has ended";

  final Release release;
  private final Process process;
  private final Writer input;
  private final BlockingQueue<String> replies = new LinkedBlockingQueue<>();
  private boolean started;

  Instance(Release release, Process process) {
    this.release = release;
    this.process = process;
    this.input = process.outputWriter(UTF_8);
    Thread reader = new Thread(this::readReplies, "service-" + process.pid());
    reader.setDaemon(true);
    reader.start();
  }

  private void readReplies() {
    try {
      process
          .inputReader(UTF_8)
          .lines()
          .filter(line -> line.startsWith(">"))
          .forEach(line -> replies.add(line.substring(1).strip()));
    } catch (UncheckedIOException killed) {
      // Its output was closed.
    }
    replies.add(ENDED);
  }

  boolean hasStarted() {
    return started || !replies.isEmpty();
  }

  void awaitStart() {
    if (!started) {
      assertThat(reply()).isEqualTo("started");
      started = true;
    }
  }

  /** Waits for a position; empty if the read model has reached it, and otherwise the error. */
  Optional<String> await(long position) {
    return Optional.of(ask("await " + position)).filter(reply -> !reply.equals("current"));
  }

  long lag() {
    return Long.parseLong(ask("lag"));
  }

  String failure() {
    return ask("failure");
  }

  private String ask(String request) {
    awaitStart();
    try {
      input.write(request + "\n");
      input.flush();
    } catch (IOException e) {
      throw new AssertionError(this + " has ended", e);
    }
    return reply();
  }

  private String reply() {
    try {
      String reply = replies.poll(2 * Eventually.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      assertThat(reply).as("the reply of %s", this).isNotNull().isNotEqualTo(ENDED);
      return reply;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  void stop() {
    try {
      input.close();
    } catch (IOException e) {
      throw new AssertionError(this + " has ended", e);
    }
    Eventually.holds(this + " to stop", () -> !process.isAlive());
  }

  void kill() {
    process.destroyForcibly().onExit().join();
  }

  @Override
  public String toString() {
    return "process " + process.pid() + " of " + release;
  }
}
