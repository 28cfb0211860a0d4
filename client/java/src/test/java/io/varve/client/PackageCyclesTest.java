package io.varve.client;

import io.varve.testing.PackageCycles;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class PackageCyclesTest {
  @Test
  void clientPackagesHaveNoCycles() {
    PackageCycles.assertNone("io.varve.client");
  }
}
