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
 * Machines of their own on a network of their own, as far as processes can tell: network namespaces
 * behind a switch, which this process reaches too. One can vanish as if its power were cut: packets
 * to it go nowhere, and no connection is closed. It can return under another address; {@link
 * #hostsFile} then says so. Each direction between two machines can be cut by itself. Needs root
 * and Linux. Not thread-safe.
 */
public final class Machines implements AutoCloseable {

  /** For tests that use machines: their names and addresses are the same throughout a process. */
  public static final String LOCK = "machines";

  /** Of a range that is set aside for tests of networks (RFC 2544). */
  private static final String NETWORK = "198.18.";

  private static final int THIS_PROCESS = 254;

  /** A hardware address that no machine has. */
  private static final String NOBODY = "02:00:00:00:00:01";

  /** Where no machine listens: a datagram to this port is counted and does nothing else. */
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
   * Connects so many machines, numbered from 1.
   *
   * @param hostsFile where their names, {@code machine-1} and so on, are written
   */
  public Machines(int count, Path hostsFile) {
    this.hostsFile = hostsFile;
    Said made = say("netns", "add", network);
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

  /** Puts one end of a cable into the switch, the other end, named after this, elsewhere. */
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

  /** The file in which the machines' names stand, for {@code -Djdk.net.hosts.file}. */
  public Path hostsFile() {
    return hostsFile;
  }

  /** The machine's name, which stays when its address changes. */
  public static String host(int machine) {
    return "machine-" + machine;
  }

  /** Where the machine is now. */
  public String address(int machine) {
    return subnet + addresses.get(machine);
  }

  /** A command that runs there. */
  public List<String> on(int machine, List<String> command) {
    List<String> all = new ArrayList<>(List.of("ip", "netns", "exec", namespace(machine)));
    all.addAll(command);
    return all;
  }

  /** From now on nothing reaches the machine, and nothing it says is heard. */
  public void vanish(int machine) {
    ip("-n", network, "link", "set", "m" + machine, "down");
  }

  /** The machine is there again. */
  public void appear(int machine) {
    ip("-n", network, "link", "set", "m" + machine, "up");
  }

  /**
   * Gives the machine an address that no other had; its name leads there from now on. Mends what
   * was cut.
   */
  public void moveTo(int machine, int number) {
    Integer before = addresses.put(machine, number);
    if (before != null) {
      ip("-n", namespace(machine), "addr", "flush", "dev", name);
    }
    ip("-n", namespace(machine), "addr", "add", address(machine) + "/24", "dev", name);
    neighbour(List.of(), address(machine), hardwareAddress(machine));
    mend();
    writeHosts();
  }

  /**
   * From now on nothing that one machine sends to the other arrives, and the sender is not told.
   * The way back is as it was, and this process reaches both.
   */
  public void cut(int from, int to) {
    neighbour(List.of("-n", namespace(from)), address(to), NOBODY);
  }

  /** Opens every way between machines that was cut. */
  public void mend() {
    // Without permanent entries a vanished neighbour on the same wire is soon "unreachable". Behind
    // a router, as machines mostly are, nobody says so.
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
   * Whether a packet that one machine sends now arrives at the other; takes no answer. The
   * receiving kernel counts datagrams for ports where nobody listens, and nothing else sends any.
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
    // A line of names, InDatagrams and NoPorts the first, and a line of numbers.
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

  /** Takes the network apart. What runs on the machines must have ended. */
  @Override
  public void close() {
    addresses.keySet().forEach(machine -> say("netns", "del", namespace(machine)));
    // The cable's end in this process's network goes with the switch.
    Said unused = say("netns", "del", network);
  }

  private static String ip(String... arguments) {
    Said said = say(arguments);
    if (said.exit != 0) {
      throw new AssertionError("ip " + String.join(" ", arguments) + ": " + said.text);
    }
    return said.text;
  }

  private record Said(int exit, String text) {}

  private static Said say(String... arguments) {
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
