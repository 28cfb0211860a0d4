package io.varve.cli.verify;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.cli.moves.Moves;
import io.varve.cli.text.TextTable;
import io.varve.client.ChainHash;
import io.varve.client.ClusterDescription;
import io.varve.client.ErrorCode;
import io.varve.client.LogDescription;
import io.varve.client.LogMovedException;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve verify}: whether all nodes hold the same history. */
@Command(
    name = "verify",
    sortOptions = false,
    description = {
      "Check that all nodes hold the same history, by comparing chain hashes.",
      "Compares the hashes at the newest position that all nodes have, and finds the"
          + " first differing position if they disagree. A lagging node gets a few seconds to"
          + " catch up before it is reported as behind."
    },
    footer = {
      "",
      "Exits with 0 if all are equal, 1 if any differs, 4 if a node could not be"
          + " queried or is behind.",
      "",
      "Examples:",
      "  varve verify",
      "  varve verify --nodes localhost:4701,localhost:4702,localhost:4703   # through tunnels"
    })
public final class VerifyCommand extends EventsCommand {

  private static final int SHOWN_HASH_CHARACTERS = 16;

  /** How long lagging nodes may take to reach the highest head seen. */
  private static final long CATCH_UP_MILLIS = 5_000;

  @Option(
      names = "--nodes",
      paramLabel = "HOST:PORT[,…]",
      hideParamSyntax = true,
      split = ",",
      description =
          "Nodes to compare, one address each. Default: every member, at its advertised address.")
  private @Nullable List<String> nodes;

  @Option(
      names = "--all-logs",
      description =
          "Compare every log that you may read, with one result each. Default: only the log"
              + " selected by --log.")
  private boolean allLogs;

  public VerifyCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  /** A node and its responses. */
  private static final class Node implements AutoCloseable {
    private final String address;
    private final VarveClient client;
    private String id;
    private Optional<ChainHash> head = Optional.empty();
    private Optional<ChainHash> common = Optional.empty();
    private String failure = "";
    private Optional<VarveException> logAbsent = Optional.empty();

    /** Divergence that the node reports. Hashes may miss it if the Raft entries are not applied. */
    private Optional<String> diverged = Optional.empty();

    Node(String id, String address, VarveClient client) {
      this.id = id;
      this.address = address;
      this.client = client;
    }

    Node inLog(String log) {
      Node node = new Node(id, address, client.log(log));
      node.failure = failure;
      node.diverged = diverged;
      return node;
    }

    /** Fetches the hash at a position (0 = head); empty on failure. */
    Optional<ChainHash> ask(long position) {
      try {
        ChainHash hash = client.chainHash(position);
        if (!id.isEmpty() && !id.equals(hash.nodeId())) {
          failure = address + " now leads to node " + hash.nodeId();
          return Optional.empty();
        }
        id = hash.nodeId();
        return Optional.of(hash);
      } catch (VarveException e) {
        failure = String.valueOf(e.getMessage());
        logAbsent =
            Optional.of(e)
                .filter(error ->
                    error.code() == ErrorCode.LOG_NOT_FOUND || error instanceof LogMovedException);
        return Optional.empty();
      }
    }

    void askWhetherDiverged() {
      try {
        ClusterDescription cluster = client.describe();
        diverged =
            cluster.members().stream()
                .filter(member -> member.id().equals(cluster.nodeId()))
                .findFirst()
                .flatMap(ClusterDescription.Member::diverged);
      } catch (VarveException e) {
        failure = String.valueOf(e.getMessage());
      }
    }

    /** Returns how far the node's head is behind a position. */
    long behind(long position) {
      return failed() ? 0 : Math.max(0, position - head.orElseThrow().position());
    }

    boolean failed() {
      return !failure.isEmpty();
    }

    UUID log() {
      return client.logIdentity().orElseThrow();
    }

    @Override
    public void close() {
      client.close();
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    if (allLogs && logFlag().isPresent()) {
      throw new UsageException("--log and --all-logs exclude each other");
    }
    List<Node> asked = new ArrayList<>();
    try {
      if (nodes != null) {
        nodes.forEach(address -> asked.add(new Node("", address, only(address))));
      } else {
        ClusterDescription cluster = client.describe();
        for (ClusterDescription.Member member : cluster.members()) {
          String address = addressOf(member, cluster, "name a tunnel to each node with --nodes");
          asked.add(new Node(member.id(), address, only(address)));
        }
      }
      asked.forEach(Node::askWhetherDiverged);
      return allLogs
          ? compareAll(client.logs().list(""), asked, output)
          : compare(asked, "", output);
    } finally {
      asked.forEach(Node::close);
    }
  }

  /** Creates a client pinned to one node. */
  private VarveClient only(String address) {
    try {
      return client(address).learnAddresses(false).build();
    } catch (IllegalArgumentException e) {
      throw new UsageException("--nodes: " + e.getMessage());
    }
  }

  private static ExitCode compareAll(List<LogDescription> logs, List<Node> nodes, Output output) {
    ExitCode worst = ExitCode.DONE;
    for (LogDescription log : logs) {
      try {
        ExitCode exit =
            compare(
                nodes.stream().map(node -> node.inLog(log.name())).toList(), log.name(), output);
        if (exit != ExitCode.DONE && worst != ExitCode.REFUSED) {
          worst = exit;
        }
      } catch (LogMovedException e) {
        output.remark(Moves.skipped(log.name(), e.movedTo()));
      }
    }
    return worst;
  }

  /** Compares one log; the result has its name unless that is empty. */
  private static ExitCode compare(List<Node> asked, String log, Output output) {
    answering(asked).forEach(node -> node.head = node.ask(0));
    if (asked.stream().allMatch(node -> node.logAbsent.isPresent())) {
      throw asked.get(0).logAbsent.orElseThrow();
    }
    requireDistinct(answering(asked));
    boolean sameLog = answering(asked).stream().map(Node::log).distinct().count() <= 1;
    long newest = sameLog ? heads(asked).max().orElse(0) : 0;
    awaitPosition(asked.stream().filter(node -> node.behind(newest) > 0).toList(), newest);
    List<Node> answering = answering(asked);
    long position = heads(asked).min().orElse(0);
    for (Node node : position == 0 ? List.<Node>of() : answering) {
      node.common = node.head.orElseThrow().position() == position ? node.head : node.ask(position);
    }
    List<Node> compared = answering(asked);
    boolean equal = compared.stream().map(node -> hash(node.common)).distinct().count() <= 1;
    long firstDifference = equal ? 0 : firstDifference(compared, position);

    boolean complete = asked.stream().noneMatch(node -> node.failed() || node.behind(newest) > 0);
    String diverged =
        asked.stream()
            .flatMap(node ->
                node.diverged.map(why -> "DIFFERENT: node " + node.id + ": " + why).stream())
            .collect(Collectors.joining("\n"));
    String outcome =
        !equal || !sameLog || !diverged.isEmpty() ? "different" : complete ? "equal" : "incomplete";
    output.result(
        out -> {
          out.writeStringProperty("outcome", outcome);
          if (!log.isEmpty()) {
            out.writeStringProperty("log", log);
          }
          out.writeNumberProperty("position", position);
          if (!equal) {
            out.writeNumberProperty("equalUpTo", firstDifference - 1);
            out.writeNumberProperty("firstDifference", firstDifference);
          }
          out.writeArrayPropertyStart("nodes");
          for (Node node : asked) {
            out.writeStartObject();
            out.writeStringProperty("id", node.id);
            out.writeStringProperty("address", node.address);
            if (node.diverged.isPresent()) {
              out.writeStringProperty("diverged", node.diverged.get());
            }
            if (node.failed()) {
              out.writeStringProperty("error", node.failure);
            } else {
              out.writeStringProperty("logIdentity", node.log().toString());
              out.writeNumberProperty("head", node.head.orElseThrow().position());
              if (node.behind(newest) > 0) {
                out.writeNumberProperty("behind", node.behind(newest));
              }
              out.writeStringProperty("chainHash", hash(node.common));
              ChainHash head = node.head.orElseThrow();
              GoneText.write(out, head.erased(), head.expired(), head.unbrokenFrom());
            }
            out.writeEndObject();
          }
          out.writeEndArray();
        },
        (log.isEmpty() ? "" : "log " + log + "\n")
            + text(asked)
            + "\n"
            + (diverged.isEmpty()
                ? verdict(
                    outcome, position, sameLog, firstDifference, compared.size(), asked.size())
                : diverged)
            + behind(compared, newest)
            + compared.stream()
                .flatMap(node -> node.head.stream())
                .max(
                    Comparator.comparingLong(ChainHash::unbrokenFrom)
                        .thenComparingLong(ChainHash::erased))
                .map(head -> GoneText.lines(head.erased(), head.expired(), head.unbrokenFrom()))
                .orElse(""));
    return switch (outcome) {
      case "equal" -> ExitCode.DONE;
      case "different" -> ExitCode.REFUSED;
      default -> ExitCode.UNAVAILABLE;
    };
  }

  private static List<Node> answering(List<Node> asked) {
    return asked.stream().filter(node -> !node.failed()).toList();
  }

  private static LongStream heads(List<Node> asked) {
    return answering(asked).stream().mapToLong(node -> node.head.orElseThrow().position());
  }

  /** Waits for lagging nodes to reach a position, since heads always differ under load. */
  private static void awaitPosition(List<Node> behind, long position) {
    CompletableFuture<?>[] waiting =
        behind.stream()
            .map(node -> node.client.chainHashAsync(position))
            .toArray(CompletableFuture<?>[]::new);
    // Ignore failures: the heads are queried again below.
    CompletableFuture.allOf(waiting)
        .completeOnTimeout(null, CATCH_UP_MILLIS, TimeUnit.MILLISECONDS)
        .exceptionally(failure -> null)
        .join();
    behind.forEach(node -> node.head = node.ask(0));
  }

  private static void requireDistinct(List<Node> answering) {
    Set<String> ids = new HashSet<>();
    for (Node node : answering) {
      if (!ids.add(node.id)) {
        throw CommandException.invalid(
            "two of the addresses lead to node " + node.id + ": each must reach a different node",
            "--nodes");
      }
    }
  }

  /**
   * Finds the first differing position by binary search. Hashes are chained, so all later ones
   * differ too.
   */
  private static long firstDifference(List<Node> compared, long different) {
    long equal = 0;
    long end = different;
    while (end - equal > 1) {
      long middle = equal + (end - equal) / 2;
      Set<String> hashes = new HashSet<>();
      for (Node node : compared) {
        Optional<ChainHash> hash = node.ask(middle);
        if (hash.isEmpty()) {
          throw new CommandException(
              ExitCode.UNAVAILABLE,
              "UNAVAILABLE",
              "the nodes differ somewhere from position "
                  + (equal + 1)
                  + " to "
                  + end
                  + "; node "
                  + node.id
                  + " could not be queried further: "
                  + node.failure,
              "");
        }
        hashes.add(hash(hash));
      }
      if (hashes.size() == 1) {
        equal = middle;
      } else {
        end = middle;
      }
    }
    return end;
  }

  /** Returns the hash in hexadecimal; empty if the nodes share no position. */
  private static String hash(Optional<ChainHash> answer) {
    return answer.map(hash -> HexFormat.of().formatHex(hash.hash().toByteArray())).orElse("");
  }

  private static String text(List<Node> asked) {
    TextTable table = new TextTable("NODE", "ADDRESS", "HEAD", "CHAIN HASH");
    for (Node node : asked) {
      table.row(
          node.id,
          node.address,
          node.failed() ? "" : Long.toString(node.head.orElseThrow().position()),
          node.failed() ? "query failed: " + node.failure : shortened(hash(node.common)));
    }
    return table.toString();
  }

  private static String shortened(String hash) {
    return hash.isEmpty() ? hash : hash.substring(0, SHOWN_HASH_CHARACTERS) + "…";
  }

  private static String behind(List<Node> compared, long newest) {
    return compared.stream()
        .filter(node -> node.behind(newest) > 0)
        .map(node ->
            "\nBEHIND: node "
                + node.id
                + " lacks "
                + node.behind(newest)
                + " of the events up to position "
                + newest)
        .collect(Collectors.joining());
  }

  private static String verdict(
      String outcome, long position, boolean sameLog, long firstDifference, int compared, int all) {
    if (!sameLog) {
      return "DIFFERENT: these nodes hold different logs";
    }
    return switch (outcome) {
      case "equal" -> "equal: all " + all + " nodes hold the same history up to " + position;
      case "different" ->
          "DIFFERENT: equal up to position "
              + (firstDifference - 1)
              + ", first difference at position "
              + firstDifference;
      default ->
          "incomplete: "
              + compared
              + " of "
              + all
              + " nodes could be queried, and they are equal up to "
              + position;
    };
  }
}
