package io.varve.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.SharedCluster;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import tools.jackson.databind.JsonNode;

@ExtendWith(SharedCluster.class)
class ClusterDescribeCommandTest {

  @Test
  void namesEveryMemberAndTheLeader(Cli cli) {
    JsonNode cluster = cli.wholeCluster();

    assertThat(UUID.fromString(cluster.get("clusterId").asString())).isNotNull();
    assertThat(UUID.fromString(cluster.get("logIdentity").asString())).isNotNull();
    assertThat(cluster.get("members"))
        .extracting(member -> member.get("role").asString())
        .containsExactlyInAnyOrder("leader", "follower", "follower");
    for (JsonNode member : cluster.get("members")) {
      if (member.get("role").asString().equals("leader")) {
        assertThat(member.get("id")).isEqualTo(cluster.get("leaderId"));
      }
    }
  }

  @Test
  void textOutputIsMemberTable(Cli cli) {
    cli.wholeCluster();

    assertThat(cli.run("cluster", "describe").lines())
        .anyMatch(line -> line.matches("NODE +ROLE +HEAD +APPLIED +CLIENTS +PEERS"))
        .anyMatch(line -> line.matches("node-1 +(leader|follower) +\\d+ +\\d+ +127.*"));
  }
}
