package io.varve.testing.processes;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Simulates machines with network namespaces on a bridge, which this process can reach too. A
 * machine can vanish as in a power cut: its packets are dropped and no connection is closed. It can
 * return with another address, which {@link #hostsFile} then lists. Each direction between two
 * machines can be cut separately. Requires root and Linux. Not thread-safe.
 */
public final class Machines implements AutoCloseable {

  /** The JUnit resource lock for machines: all instances in a process share names and addresses. */
  public static final String LOCK = "machines";

  /** Part of the range reserved for network tests (RFC 2544). */
  private static final String NETWORK = "198.18.";

  private static final int THIS_PROCESS = 254;

  /** A MAC address that no machine has. */
  private static final String UNUSED_MAC = "02:00:00:00:00:01";

  /** A port with no listener; the kernel only counts datagrams sent to it. */
  private static final int UNUSED_PORT = 9;

  private static final Duration ARRIVAL_LIMIT = Duration.ofMillis(200);

  private static final Pattern UDP_COUNTERS =
      Pattern.compile("Udp: InDatagrams NoPorts .*\\nUdp: \\d+ (\\d+) ");

  private final String name = "v" + Long.toString(ProcessHandle.current().pid() % 46_656, 36);
  private final String subnet = NETWORK + ProcessHandle.current().pid() % 250 + ".";
  private final String network = name + "-net";
  private final Path hostsFile;
  private final Map<Integer, Integer> addresses = new TreeMap<>();

  /**
   * Creates {@code count} connected machines, numbered from 1.
   *
   * @param hostsFile the file to write their host names to ({@code machine-1} and so on)
   */
  public Machines(int count, Path hostsFile) {
    this.hostsFile = hostsFile;
    Said made = tryIp("netns", "add", network);
    assertThat(made.exit).as("this test needs root and the program 'ip': %s", made.text).isZero();
    try {
      ip("-n", network, "link", "add", "switch", "type", "bridge");
      ip("-n", network, "link", "set", "switch", "up");
      plug("host", List.of());
      ip("addr", "add", subnet + THIS_PROCESS + "/24", "dev", name);
      ip("link", "set", name, "up");
      for (int machine = 1; machine <= count; machine++) {
        ip("netns", "add", namespace(machine));
        plug("m" + machine, List.of("netns", namespace(machine)));
        ip("-n", namespace(machine), "link", "set", "lo", "up");
        ip("-n", namespace(machine), "link", "set", name, "up");
        moveTo(machine, machine);
      }
    } catch (RuntimeException | Error e) {
      close();
      throw e;
    }
  }

  /** Creates a veth pair, with one end on the bridge and the other in {@code where}. */
  private void plug(String port, List<String> where) {
    List<String> add = new ArrayList<>(List.of("link", "add", port, "netns", network));
    add.addAll(List.of("type", "veth", "peer", "name", name));
    add.addAll(where);
    ip(add.toArray(String[]::new));
    ip("-n", network, "link", "set", port, "master", "switch", "up");
  }

  private String namespace(int machine) {
    return name + "-" + machine;
  }

  /** Returns the hosts file for {@code -Djdk.net.hosts.file}. */
  public Path hostsFile() {
    return hostsFile;
  }

  /** Returns a machine's host name, which survives address changes. */
  public static String host(int machine) {
    return "machine-" + machine;
  }

  /** Returns a machine's current IP address. */
  public String address(int machine) {
    return subnet + addresses.get(machine);
  }

  /** Wraps a command so that it runs on a machine. */
  public List<String> on(int machine, List<String> command) {
    List<String> all = new ArrayList<>(List.of("ip", "netns", "exec", namespace(machine)));
    all.addAll(command);
    return all;
  }

  /** Starts dropping all packets to and from a machine. */
  public void vanish(int machine) {
    ip("-n", network, "link", "set", "m" + machine, "down");
  }

  /** Reconnects a vanished machine. */
  public void appear(int machine) {
    ip("-n", network, "link", "set", "m" + machine, "up");
  }

  /** Moves a machine and its host name to a previously unused address, and heals all cuts. */
  public void moveTo(int machine, int number) {
    Integer before = addresses.put(machine, number);
    if (before != null) {
      ip("-n", namespace(machine), "addr", "flush", "dev", name);
    }
    ip("-n", namespace(machine), "addr", "add", address(machine) + "/24", "dev", name);
    neighbour(List.of(), address(machine), hardwareAddress(machine));
    heal();
    writeHosts();
  }

  /**
   * Silently drops all packets from one machine to another. The reverse direction is unaffected,
   * and this process still reaches both.
   */
  public void cut(int from, int to) {
    neighbour(List.of("-n", namespace(from)), address(to), UNUSED_MAC);
  }

  /** Heals all cuts between machines. */
  public void heal() {
    // Without permanent ARP entries, a vanished neighbour is soon reported "unreachable". Real
    // machines are usually behind a router, and get no such error.
    for (int to : addresses.keySet()) {
      String hardware = hardwareAddress(to);
      for (int from : addresses.keySet()) {
        if (from != to) {
          neighbour(List.of("-n", namespace(from)), address(to), hardware);
        }
      }
    }
  }

  /**
   * Returns whether a packet from one machine reaches another, without needing a reply. It reads
   * the receiver's count of datagrams to closed ports, which nothing else sends.
   */
  public boolean reaches(int from, int to) {
    long before = unclaimedDatagrams(to);
    String send = "echo > /dev/udp/" + address(to) + "/" + UNUSED_PORT;
    Programs.run(on(from, List.of("bash", "-c", send)));
    long deadline = System.nanoTime() + ARRIVAL_LIMIT.toNanos();
    while (unclaimedDatagrams(to) == before) {
      if (System.nanoTime() - deadline >= 0) {
        return false;
      }
      LockSupport.parkNanos(ARRIVAL_LIMIT.toNanos() / 10);
    }
    return true;
  }

  private long unclaimedDatagrams(int machine) {
    String counters = Programs.run(on(machine, List.of("cat", "/proc/net/snmp")));
    // A header line starting with InDatagrams and NoPorts, then a line of values.
    Matcher udp = UDP_COUNTERS.matcher(counters);
    if (!udp.find()) {
      throw new AssertionError("no counters of datagrams in " + counters);
    }
    return Long.parseLong(udp.group(1));
  }

  private void neighbour(List<String> where, String address, String hardware) {
    List<String> command = new ArrayList<>(where);
    command.addAll(List.of("neigh", "replace", address, "lladdr", hardware));
    command.addAll(List.of("dev", name, "nud", "permanent"));
    ip(command.toArray(String[]::new));
  }

  private String hardwareAddress(int machine) {
    String all =
        ip("-n", namespace(machine), "-o", "link", "show", "dev", name).replaceAll("\\s+", " ");
    return all.replaceAll(".* link/ether ([0-9a-f:]+) .*", "$1");
  }

  private void writeHosts() {
    StringBuilder hosts = new StringBuilder("127.0.0.1 localhost\n");
    addresses.keySet().forEach(m -> hosts.append(address(m) + " " + host(m) + "\n"));
    try {
      Files.createDirectories(hostsFile.toAbsolutePath().getParent());
      Path whole = hostsFile.resolveSibling(hostsFile.getFileName() + ".new");
      Files.writeString(whole, hosts);
      Files.move(
          whole, hostsFile, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Deletes the network. All processes on the machines must have exited. */
  @Override
  public void close() {
    addresses.keySet().forEach(machine -> tryIp("netns", "del", namespace(machine)));
    // The kernel destroys a namespace's links later, and the next instance reuses this one's name.
    Said unused = tryIp("link", "del", name);
    unused = tryIp("netns", "del", network);
  }

  private static String ip(String... arguments) {
    Said result = tryIp(arguments);
    if (result.exit != 0) {
      throw new AssertionError("ip " + String.join(" ", arguments) + ": " + result.text);
    }
    return result.text;
  }

  private record Said(int exit, String text) {}

  private static Said tryIp(String... arguments) {
    List<String> command = new ArrayList<>(List.of("ip"));
    command.addAll(List.of(arguments));
    try {
      Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
      String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return new Said(process.waitFor(), text);
    } catch (IOException e) {
      return new Said(-1, e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }
}
