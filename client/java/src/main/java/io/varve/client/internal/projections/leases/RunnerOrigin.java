package io.varve.client.internal.projections.leases;

import io.varve.client.Event;
import io.varve.client.internal.json.Json;
import java.lang.management.ManagementFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * The checkpoint store and the process of a runner, which its leases and heartbeats carry as
 * metadata. Events of runners before 0.8 have neither.
 *
 * @param store the store's identity; empty if unknown
 * @param host a hash of the host's name
 * @param started when the process started, in milliseconds since the epoch
 */
public record RunnerOrigin(String store, String host, long pid, long started) {
  private static final RunnerOrigin UNKNOWN = new RunnerOrigin("", "", 0, 0);
  private static final RunnerOrigin THIS_PROCESS =
      new RunnerOrigin(
          "",
          Integer.toHexString(
              ManagementFactory.getRuntimeMXBean().getName().replaceFirst(".*@", "").hashCode()),
          ProcessHandle.current().pid(),
          ManagementFactory.getRuntimeMXBean().getStartTime());

  public static RunnerOrigin inThisProcess(String store) {
    return new RunnerOrigin(store, THIS_PROCESS.host, THIS_PROCESS.pid, THIS_PROCESS.started);
  }

  public static RunnerOrigin of(Event event) {
    try {
      JsonNode fields = Json.MAPPER.readTree(event.metadata().toUtf8());
      return new RunnerOrigin(
          fields.path("store").asString(""),
          fields.path("host").asString(""),
          fields.path("pid").asLong(0),
          fields.path("started").asLong(0));
    } catch (JacksonException notJson) {
      return UNKNOWN;
    }
  }

  String json() {
    return Json.MAPPER
        .createObjectNode()
        .put("store", store)
        .put("host", host)
        .put("pid", pid)
        .put("started", started)
        .toString();
  }

  boolean mayShareStoreWith(RunnerOrigin other) {
    return store.isEmpty() || other.store.isEmpty() || store.equals(other.store);
  }

  /**
   * Whether this was a process of this host that no longer runs. Containers that share a host name
   * can mistake each other for one.
   */
  boolean hasEnded() {
    return host.equals(THIS_PROCESS.host)
        && (pid == THIS_PROCESS.pid
            ? started != THIS_PROCESS.started
            : ProcessHandle.of(pid).isEmpty());
  }
}
