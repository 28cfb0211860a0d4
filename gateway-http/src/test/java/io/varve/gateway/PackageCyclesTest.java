package io.varve.gateway;

import io.varve.testing.PackageCycles;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class PackageCyclesTest {
  @Test
  void gatewayHasNoPackageCycles() {
    PackageCycles.assertNone("io.varve.gateway");
  }
}
