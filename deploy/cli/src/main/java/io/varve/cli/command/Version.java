package io.varve.cli.command;

import java.util.Optional;
import picocli.CommandLine.IVersionProvider;

/** Says which release of Varve this is. */
public final class Version implements IVersionProvider {

  @Override
  public String[] getVersion() {
    // Of the jar; a test runs without one.
    String version =
        Optional.ofNullable(Version.class.getPackage().getImplementationVersion())
            .orElse("of an unpacked build");
    return new String[] {"varve " + version};
  }
}
