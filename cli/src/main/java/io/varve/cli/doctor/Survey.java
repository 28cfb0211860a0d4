package io.varve.cli.doctor;

import io.varve.cli.command.MemberNames;
import io.varve.client.ClusterDescription;
import io.varve.client.ClusterDescription.Member;
import io.varve.client.Event;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.client.internal.api.InternalClient;
import io.varve.client.internal.api.NodeReport;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import javax.net.ssl.SSLContext;

/**
 * The results of querying each node individually.
 *
 * @param nodes the nodes that responded, by id
 * @param silent the error for each address that did not respond
 * @param halfway the recorded time of the log's middle event; empty = unknown
 */
public record Survey(
    Map<String, SurveyedNode> nodes, Map<String, String> silent, Optional<Instant> halfway) {

  private static final int THREADS = 16;

  public Survey {
    nodes = new LinkedHashMap<>(nodes);
    silent = new LinkedHashMap<>(silent);
  }

  /** The result of querying one address. */
  private record Asked(String address, Optional<SurveyedNode> sight, String failure) {}

  /**
   * Queries the addresses, then any further members that they report.
   *
   * @param connect creates a client pinned to one address; this method closes it
   * @param deadline timeout for admin port requests
   */
  public static Survey ask(
      Collection<String> addresses,
      Function<String, VarveClient> connect,
      Optional<SSLContext> tls,
      Duration deadline)
      throws InterruptedException {
    Function<String, Asked> question = address -> ask(address, connect, tls, deadline);
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try {
      Map<String, SurveyedNode> nodes = new LinkedHashMap<>();
      Map<String, String> silent = new LinkedHashMap<>();
      query(addresses, question, threads, nodes, silent);
      Set<String> others = new LinkedHashSet<>();
      for (SurveyedNode sight : nodes.values()) {
        sight.cluster().members().stream()
            .filter(member -> !nodes.containsKey(member.id()))
            .map(Member::clientAddress)
            .filter(address -> !silent.containsKey(address))
            .forEach(others::add);
      }
      Optional<String> unknown =
          nodes.values().stream()
              .findFirst()
              .flatMap(sight -> MemberNames.unknown(sight.cluster()));
      if (unknown.isPresent()) {
        others.forEach(address -> silent.put(address, unknown.get() + "; " + MemberNames.ADVICE));
      } else {
        query(others, question, threads, nodes, silent);
      }
      Survey survey = new Survey(nodes, silent, Optional.empty());
      return new Survey(nodes, silent, survey.best().flatMap(best -> halfway(best, connect)));
    } finally {
      threads.shutdownNow();
    }
  }

  private static void query(
      Collection<String> addresses,
      Function<String, Asked> question,
      ExecutorService threads,
      Map<String, SurveyedNode> nodes,
      Map<String, String> silent)
      throws InterruptedException {
    List<Callable<Asked>> questions = new ArrayList<>();
    addresses.forEach(address -> questions.add(() -> question.apply(address)));
    for (Future<Asked> answer : threads.invokeAll(questions)) {
      try {
        Asked asked = answer.get();
        asked.sight().ifPresent(sight -> nodes.putIfAbsent(sight.id(), sight));
        if (asked.sight().isEmpty()) {
          silent.put(asked.address(), asked.failure());
        }
      } catch (ExecutionException e) {
        throw e.getCause() instanceof RuntimeException wrong
            ? wrong
            : new IllegalStateException(e.getCause());
      }
    }
  }

  private static Asked ask(
      String address,
      Function<String, VarveClient> connect,
      Optional<SSLContext> tls,
      Duration deadline) {
    try (VarveClient client = connect.apply(address)) {
      ClusterDescription cluster = client.describe();
      // A separate call on the open connection: a shorter round trip gives a more precise clock
      // offset.
      Instant asked = Instant.now();
      NodeReport report = InternalClient.of(client).nodeReport();
      Duration half = Duration.between(asked, Instant.now()).dividedBy(2);
      Optional<Duration> ahead =
          report.clock().map(clock -> Duration.between(asked.plus(half), clock));
      return new Asked(
          address,
          Optional.of(
              new SurveyedNode(
                  address,
                  cluster,
                  report,
                  ahead,
                  half,
                  AdminResponses.ask(address, report.adminAddress(), tls, deadline))),
          "");
    } catch (VarveException e) {
      return new Asked(address, Optional.empty(), String.valueOf(e.getMessage()));
    }
  }

  /** Reads the recorded time of the middle event in the node's log. */
  private static Optional<Instant> halfway(
      SurveyedNode node, Function<String, VarveClient> connect) {
    long head = node.member(node.id()).map(Member::head).orElse(0L);
    if (head < 2) {
      return Optional.empty();
    }
    ReadOptions one =
        ReadOptions.builder()
            .fromPosition(head / 2)
            .limit(1)
            .tellMissing()
            .consistency(ReadConsistency.local())
            .build();
    try (VarveClient client = connect.apply(node.address())) {
      return client.readAsync(one).join().stream()
          .filter(event -> !event.isMissing())
          .findFirst()
          .map(Event::recorded);
    } catch (VarveException | CompletionException e) {
      return Optional.empty(); // The caller may lack read access; only the forecast needs this.
    }
  }

  /** Returns the node with the highest term, preferring the leader. */
  Optional<SurveyedNode> best() {
    return nodes.values().stream()
        .max(
            Comparator.comparingLong((SurveyedNode node) -> node.cluster().term())
                .thenComparing(SurveyedNode::leads));
  }

  /** Returns the node's report if it responded at this address. */
  public Optional<NodeReport> reportAt(String id, String address) {
    return Optional.ofNullable(nodes.get(id))
        .filter(node -> node.address().equals(address))
        .map(SurveyedNode::report);
  }

  /** Returns the cluster id reported by any node other than {@code id}. */
  public Optional<UUID> clusterWithout(String id) {
    return nodes.values().stream()
        .filter(node -> !node.id().equals(id))
        .flatMap(node -> node.cluster().clusterId().stream())
        .findFirst();
  }
}
