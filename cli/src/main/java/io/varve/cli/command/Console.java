package io.varve.cli.command;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * A command's standard streams and environment.
 *
 * @param in standard input
 * @param out standard output, for results only; not flushed per line
 * @param err standard error, for errors and progress
 * @param environment the environment variables
 * @param terminal whether standard error is a terminal, which enables progress bars
 * @param lifetime stops long-running commands
 */
public record Console(
    InputStream in,
    StandardOutput out,
    PrintStream err,
    Map<String, String> environment,
    boolean terminal,
    Lifetime lifetime) {

  /** Output that must appear immediately needs an explicit flush. */
  private static final int OUTPUT_BUFFER_BYTES = 64 * 1024;

  /** Returns the process's console. The launcher detects whether standard error is a terminal. */
  public static Console system(Lifetime lifetime) {
    return of(
        System.in,
        new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), OUTPUT_BUFFER_BYTES),
        new FileOutputStream(FileDescriptor.err),
        System.getenv(),
        Boolean.getBoolean("varve.terminal"),
        lifetime);
  }

  /** Wraps the given streams, using UTF-8 regardless of locale. */
  public static Console of(
      InputStream in,
      OutputStream out,
      OutputStream err,
      Map<String, String> environment,
      boolean terminal,
      Lifetime lifetime) {
    return new Console(
        in,
        new StandardOutput(out),
        new PrintStream(err, true, StandardCharsets.UTF_8),
        Map.copyOf(environment),
        terminal,
        lifetime);
  }
}
