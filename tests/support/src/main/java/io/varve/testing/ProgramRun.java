package io.varve.testing;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The result of running a program.
 *
 * @param exit the exit code; {@link #NOT_FOUND} if the program cannot be started, −1 on timeout
 * @param output standard output and standard error, merged
 */
public record ProgramRun(int exit, String output) {

  /** The shell's exit code for "command not found". */
  public static final int NOT_FOUND = 127;

  /** Runs a program in a directory. Kills it and its descendants after {@code limit}. */
  public static ProgramRun of(Path in, Duration limit, String... command)
      throws IOException, InterruptedException {
    Path output = Files.createTempFile("output", ".txt");
    try {
      Process process;
      try {
        process =
            new ProcessBuilder(command)
                .directory(in.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
      } catch (IOException e) {
        return new ProgramRun(NOT_FOUND, e.toString());
      }
      process.getOutputStream().close();
      if (!process.waitFor(limit.toSeconds(), TimeUnit.SECONDS)) {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().waitFor();
        return new ProgramRun(
            -1,
            "it did not end: " + new String(Files.readAllBytes(output), StandardCharsets.UTF_8));
      }
      return new ProgramRun(
          process.exitValue(), new String(Files.readAllBytes(output), StandardCharsets.UTF_8));
    } finally {
      Files.delete(output);
    }
  }
}
