package io.varve.testing.api;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** A module's {@code ApiBaselineTest} extends this class to check the module's {@code api.txt}. */
public abstract class JavaApiBaseline {
  @Test
  public void publicApiMatchesBaseline() throws IOException {
    ApiBaseline.check(Path.of("api.txt"), JavaApi.ofThisModule().declarations());
  }
}
