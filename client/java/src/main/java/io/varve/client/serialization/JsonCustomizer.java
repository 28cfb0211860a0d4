package io.varve.client.serialization;

import tools.jackson.databind.json.JsonMapper;

/**
 * Changes the mapper of events and snapshots, for example by adding a module or a mix-in. Stored
 * events are permanent, so every later version must still read what this one writes.
 */
@FunctionalInterface
public interface JsonCustomizer {

  /** Changes a builder that has Varve's defaults. May be called for several builders. */
  void customize(JsonMapper.Builder builder);
}
