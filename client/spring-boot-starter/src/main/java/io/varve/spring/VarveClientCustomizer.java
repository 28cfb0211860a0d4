package io.varve.spring;

import io.varve.client.VarveClient;

/**
 * Customizes client settings that have no property. These beans are called in order, after the
 * properties are applied and before the client is built.
 */
@FunctionalInterface
public interface VarveClientCustomizer {

  /** Changes the client that is about to be built. */
  void customize(VarveClient.Builder builder);
}
