package io.varve.cli.doctor;

import io.varve.config.HostAndPort;
import io.varve.node.NodeConfig;
import io.varve.node.config.JoinConfig;
import io.varve.node.config.MemberConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks the cluster's host names and ports from this machine. */
public final class NetworkCheckup {

  private static final int CONNECT_MILLIS = 2_000;

  private final NodeConfig config;
  private final List<Finding> findings = new ArrayList<>();

  private NetworkCheckup(NodeConfig config) {
    this.config = config;
  }

  /**
   * Resolves every member's name, checks that this node's ports are free if it is stopped, and
   * connects to the Raft ports of the other running members.
   *
   * @param runs whether the node is running here
   */
  public static List<Finding> of(NodeConfig config, Survey survey, boolean runs) {
    NetworkCheckup checkup = new NetworkCheckup(config);
    checkup.names();
    if (runs) {
      checkup.findings.add(
          Finding.ok(
              "ports",
              config.nodeId(),
              "it is running here and listens on " + config.listen().text()));
    } else {
      checkup.ports().forEach(checkup::free);
    }
    config.members().stream()
        .filter(member -> !member.id().equals(config.nodeId()))
        .filter(member -> survey.nodes().containsKey(member.id()))
        .forEach(checkup::reachable);
    return checkup.findings;
  }

  /** Returns this node's listen addresses by configuration key. */
  private Map<String, HostAndPort> ports() {
    Map<String, HostAndPort> ports = new LinkedHashMap<>();
    ports.put("listen", config.listen());
    ports.put(
        "peerListen", config.peerListen().orElseGet(() -> HostAndPort.parse(self().peerAddress())));
    config
        .admin()
        .listen()
        .filter(admin -> admin.port() != 0)
        .ifPresent(admin -> ports.put("adminListen", admin));
    return ports;
  }

  private MemberConfig self() {
    return config.members().stream()
        .filter(member -> member.id().equals(config.nodeId()))
        .findFirst()
        .or(() -> config.joining().map(JoinConfig::self))
        .orElseThrow();
  }

  /** Returns all configured addresses except this node's listen addresses. */
  private Stream<String> addresses() {
    Stream<MemberConfig> members =
        Stream.concat(config.members().stream(), config.joining().stream().map(JoinConfig::self));
    return Stream.concat(
        members.flatMap(member -> Stream.of(member.clientAddress(), member.peerAddress())),
        config.joining().stream().flatMap(joining -> joining.contacts().stream()));
  }

  private void free(String key, HostAndPort address) {
    try (ServerSocket socket = new ServerSocket()) {
      // Ignore connections of an earlier run in TIME_WAIT.
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(address.host(), address.port()));
      findings.add(Finding.ok("ports", config.nodeId(), key + ": " + address.text() + " is free"));
    } catch (IOException | RuntimeException e) {
      findings.add(
          Finding.problem(
              "ports",
              config.nodeId(),
              key
                  + ": this node does not respond, and cannot bind to "
                  + address.text()
                  + ": "
                  + e.getMessage(),
              "stop the process that uses the port (ss -ltnp), or correct the address"));
    }
  }

  private void reachable(MemberConfig member) {
    HostAndPort peer = HostAndPort.parse(member.peerAddress());
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(peer.host(), peer.port()), CONNECT_MILLIS);
      findings.add(
          Finding.ok("ports", member.id(), "its Raft server is reachable at " + peer.text()));
    } catch (IOException | RuntimeException e) {
      findings.add(
          Finding.problem(
              "ports",
              member.id(),
              "it answers clients, but its Raft server is unreachable at "
                  + peer.text()
                  + ": "
                  + e.getMessage(),
              "let the nodes reach each other at both ports; check the firewall and that node's"
                  + " peerListen"));
    }
  }

  private void names() {
    List<String> hosts =
        addresses().map(address -> HostAndPort.parse(address).host()).distinct().toList();
    String own = HostAndPort.parse(self().peerAddress()).host();
    List<String> here = new ArrayList<>();
    for (String host : hosts) {
      Optional<InetAddress> address = resolve(host);
      if (address.isEmpty()) {
        findings.add(
            Finding.problem(
                "names",
                "",
                "this machine cannot resolve " + host,
                "correct DNS or /etc/hosts here, or the address in the configuration"));
      } else if (address.get().isLoopbackAddress()) {
        here.add(host);
      }
    }
    if (here.equals(List.of(own)) && hosts.size() > 1 && config.peerListen().isEmpty()) {
      findings.add(
          Finding.problem(
              "names",
              config.nodeId(),
              own + " is the loopback address on this machine, so the others would not reach it",
              "set peerListen and listen to 0.0.0.0:PORT; docs/configuration.md#the-node"));
    }
    if (findings.isEmpty()) {
      findings.add(Finding.ok("names", "", "this machine resolves " + String.join(", ", hosts)));
    }
  }

  private static Optional<InetAddress> resolve(String host) {
    try {
      return Optional.of(InetAddress.getByName(host));
    } catch (UnknownHostException e) {
      return Optional.empty();
    }
  }
}
