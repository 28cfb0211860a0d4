package io.varve.cli.command;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import picocli.CommandLine.IVersionProvider;

/** The version of Varve, and the commit that it was built from. */
public final class Version implements IVersionProvider {

  @Override
  public String[] getVersion() {
    // From the jar's manifest, which tests lack.
    String version =
        Optional.ofNullable(Version.class.getPackage().getImplementationVersion())
            .orElse("of an unpacked build");
    String commit = commit();
    return new String[] {"varve " + version + (commit.isEmpty() ? "" : " (" + commit + ")")};
  }

  private static String commit() {
    try (InputStream file = Version.class.getResourceAsStream("commit.txt")) {
      return file == null ? "" : new String(file.readAllBytes(), StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
