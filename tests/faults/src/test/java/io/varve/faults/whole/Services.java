package io.varve.faults.whole;

import io.varve.client.ClusterOptions;
import io.varve.client.LogIdentityMismatchException;
import io.varve.client.VarveClient;
import io.varve.faults.whole.ExpectedLog.Written;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A service per log, with a read model and a typed consumer. It starts at its first check, and
 * keeps running through all other operations, until one stops it.
 */
final class Services implements AutoCloseable {
  private final World home;

  /** By log. A dropped log's service stays, because a restore may bring the log back. */
  private final Map<String, Service> services = new HashMap<>();

  Services(World home) {
    this.home = home;
  }

  static boolean isHandled(Written event) {
    return CommandOperations.CODEC.types().knows(event.event().type());
  }

  /** Lets a log's service catch up, and compares what it has with the model. */
  void check(ExpectedLog log) {
    try {
      if (!services.containsKey(log.name)) {
        services.put(log.name, new Service());
      }
      services.get(log.name).check(log);
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }

  /** Stops a service until its next check, so that events are erased and expire unseen. */
  void stop(ExpectedLog log) {
    Optional.ofNullable(services.get(log.name)).ifPresent(Service::stop);
  }

  /** Restarts a log's service with or without the other cluster of a move. */
  void configure(ExpectedLog log, Optional<World> away) {
    Service service = services.get(log.name);
    if (service != null) {
      service.stop();
      service.away = away;
      check(log);
    }
  }

  /** Like {@link #check}, but only for a log that has a service. */
  void checkIfDeployed(ExpectedLog log) {
    if (services.containsKey(log.name)) {
      check(log);
    }
  }

  @Override
  public void close() {
    for (Service service : services.values()) {
      service.stop();
      service.table.close();
    }
    services.clear();
  }

  private final class Service {
    final MarkerTable table = new MarkerTable(remedy -> home.note("  the read model", remedy));
    final MarkerConsumer consumer = new MarkerConsumer();
    Optional<World> away = Optional.empty();
    private @Nullable VarveClient client;
    private @Nullable UUID identity;

    Service() throws SQLException {}

    void check(ExpectedLog log) throws SQLException {
      VarveClient connected = connect(log);
      table.catchUp(connected);
      table.check(
          log,
          event ->
              home.destroyed.contains(event.marker())
                  || away.filter(other -> other.destroyed.contains(event.marker())).isPresent());
      consumer.catchUp(connected, log);
      consumer.check(log);
    }

    private VarveClient connect(ExpectedLog log) {
      if (client == null) {
        VarveClient.Builder builder = World.connect(home.nodes.target()).log(log.name);
        away.ifPresent(other -> builder.otherCluster(ClusterOptions.of(other.nodes.target())));
        client = builder.build();
      }
      try {
        UUID found = client.head().logIdentity();
        if (!found.equals(identity)) {
          identity = found;
          consumer.forgetLog();
        }
        return client;
      } catch (LogIdentityMismatchException restored) {
        home.note("  restarts the service of the restored log");
        stop();
        return connect(log);
      }
    }

    void stop() {
      table.stop();
      consumer.stop();
      if (client != null) {
        client.close();
        client = null;
      }
    }
  }
}
