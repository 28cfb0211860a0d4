package io.varve.testing.processes;

import io.varve.testing.Checkout;
import io.varve.testing.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Drops or delays the packets between one of the {@link Machines} and its peers. Clients are not
 * affected. Requires iptables. Not thread-safe.
 */
public final class FaultyNetwork implements AutoCloseable {
  private static final String DELAY_SCRIPT = "tests/support/src/main/python/delay_packets.py";
  private static final Pattern PACKET_COUNT = Pattern.compile("(?m)^ *(\\d+) ");
  private static final Pattern PORT_AND_BYTES_SENT =
      Pattern.compile("(?m)^\\d+\\s+\\d+\\s+\\S+:(\\d+)\\s.*bytes_sent:(\\d+)");

  private final Machines machines;
  private final int machine;
  private final String peers;
  private final List<Process> delayers = new ArrayList<>();

  FaultyNetwork(Machines machines, int machine, List<String> peerAddresses) {
    this.machines = machines;
    this.machine = machine;
    this.peers = String.join(",", peerAddresses);
  }

  /** Drops each packet with this probability, in both directions. */
  public void lose(double probability) {
    addRules("-m statistic --mode random --probability " + probability + " -j DROP");
  }

  /** Delays each packet, in both directions. Requires Python. */
  public void delay(Duration oneWay) {
    List<String> command =
        List.of(
            Programs.find("python3").toString(),
            Checkout.file(DELAY_SCRIPT).toString(),
            String.valueOf(oneWay.toMillis()));
    try {
      delayers.add(
          new ProcessBuilder(machines.on(machine, command))
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    // Packets bypass the queue until the script has started.
    addRules("-j NFQUEUE --queue-bypass");
  }

  /** Returns the local ports of this machine's connections to a peer, by bytes sent, ascending. */
  public List<Integer> connectionsTo(NodeProcess peer) {
    String sockets = run("ss -HOtin state established dst " + peer.host() + ":" + peer.peerPort());
    return PORT_AND_BYTES_SENT
        .matcher(sockets)
        .results()
        .sorted(Comparator.comparingLong((MatchResult socket) -> Long.parseLong(socket.group(2))))
        .map(socket -> Integer.valueOf(socket.group(1)))
        .toList();
  }

  /** Drops all packets of one connection, like a firewall that has forgotten it. */
  public void dropConnection(int localPort) {
    addRules("-p tcp -m multiport --ports " + localPort + " -j DROP");
  }

  /** Drops all packets to one of this machine's ports, from peers and clients alike. */
  public void blockPort(int port) {
    run("iptables -w -A INPUT -p tcp --dport " + port + " -j DROP");
  }

  /** Returns how many packets the current faults have dropped or delayed. */
  public long affectedPackets() {
    return PACKET_COUNT
        .matcher(run("iptables -w -L -v -x -n"))
        .results()
        .mapToLong(rule -> Long.parseLong(rule.group(1)))
        .sum();
  }

  /** Ends all faults. */
  @Override
  public void close() {
    run("iptables -w -F");
    delayers.forEach(Process::destroy);
    delayers.clear();
  }

  private void addRules(String rule) {
    run("iptables -w -A INPUT -s " + peers + " " + rule);
    run("iptables -w -A OUTPUT -d " + peers + " " + rule);
  }

  private String run(String command) {
    return Programs.run(machines.on(machine, List.of(command.split(" ", -1))));
  }
}
