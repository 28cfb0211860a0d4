package io.varve.cli.doctor;

import io.varve.cli.command.GatewayHttp;
import io.varve.client.VarveClient;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.endpoints.Diagnosis;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/** The checks that need only a connection to the cluster, for the command and for gateways. */
public final class ClusterDiagnosis {
  private ClusterDiagnosis() {}

  /** Checks a gateway's first cluster, with the gateway's credentials. */
  public static Diagnosis of(GatewayConfig config) {
    Function<String, VarveClient> connect =
        address -> {
          VarveClient.Builder client =
              VarveClient.builder()
                  .target(address)
                  .deadline(config.deadline())
                  .learnAddresses(false);
          config.clusterTls().ifPresent(client::tls);
          config.clusterToken().ifPresent(client::token);
          return client.build();
        };
    return () -> {
      Survey survey =
          Survey.ask(
              config.targets(),
              connect,
              config.clusterTls().map(GatewayHttp::context),
              config.deadline());
      return findings(survey, true, connect, config.deadline()).stream()
          .sorted(Comparator.comparing(Finding::severity).reversed())
          .map(Finding::json)
          .toList();
    };
  }

  static List<Finding> findings(
      Survey survey, boolean expected, Function<String, VarveClient> connect, Duration deadline)
      throws InterruptedException {
    List<Finding> findings = new ArrayList<>(ClusterCheckup.of(survey, expected));
    findings.addAll(MoveCheckup.of(survey, connect));
    findings.addAll(GroupCheckup.of(survey, connect, deadline));
    return findings;
  }
}
