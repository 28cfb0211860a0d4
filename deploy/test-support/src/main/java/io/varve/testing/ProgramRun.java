package io.varve.testing;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * What a program has said and how it ended.
 *
 * @param exit its exit code; {@link #NOT_FOUND} if there is no such program, −1 if it did not end
 * @param output what it wrote, errors included
 */
public record ProgramRun(int exit, String output) {

  /** As shells have it. */
  public static final int NOT_FOUND = 127;

  /** Runs a program in a directory, and ends it with all that it started after that time. */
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
