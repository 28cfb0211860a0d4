package io.varve.node.formation;

import io.grpc.Status;
import io.varve.node.config.JoinConfig;
import io.varve.node.membership.Members;
import io.varve.node.membership.PeerCalls;
import io.varve.node.membership.Peers;
import io.varve.node.membership.Peers.PeerException;
import io.varve.proto.peer.v1.FoundRequest;
import io.varve.proto.peer.v1.JoinRequest;
import io.varve.proto.peer.v1.JoinResponse;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.peer.v1.PromoteRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** RPCs between processes, with delays and lost requests or responses. */
final class SimulatedPeerCalls implements PeerCalls {

  /** The timeout for a peer that missed the previous probe. */
  private static final long SILENT_MILLIS = 100;

  private final SimulatedProcess process;
  private final Members members;
  private final SimulatedWaits waits;
  private final Set<String> silent = new HashSet<>();

  SimulatedPeerCalls(SimulatedProcess process, Members members, SimulatedWaits waits) {
    this.process = process;
    this.members = members;
    this.waits = waits;
  }

  /** Returns the nodes to probe: the other members and the join contacts. */
  Set<String> others() {
    Set<String> others = new HashSet<>();
    members.others().forEach(member -> others.add(member.id()));
    process.config().joining().map(JoinConfig::contacts).orElse(List.of()).stream()
        .map(SimulatedCluster::idAt)
        .forEach(others::add);
    others.remove(process.id());
    return others;
  }

  @Override
  public Map<String, ProbeResponse> probe(Duration deadline) {
    Map<String, ProbeResponse> answers = new TreeMap<>();
    List<CompletableFuture<Void>> asked = new ArrayList<>();
    boolean onlyTheSilent = true;
    for (String other : others()) {
      CompletableFuture<ProbeResponse> answer = ask(other);
      asked.add(
          answer.thenAccept(response -> answers.put(other, response)).exceptionally(lost -> null));
      onlyTheSilent &= silent.contains(other) || answer.isDone();
    }
    try {
      waits.await(
          CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new)),
          onlyTheSilent ? Duration.ofMillis(SILENT_MILLIS) : deadline);
    } catch (TimeoutException e) {
      // Use the responses received so far.
    } catch (InterruptedException | ExecutionException e) {
      throw new IllegalStateException(e);
    }
    for (String other : others()) {
      if (answers.containsKey(other)) {
        silent.remove(other);
      } else {
        silent.add(other);
        if (process.has(FormationBug.A_MAJORITY_FOUNDS)) {
          answers.put(
              other,
              process.requests().probe().toBuilder().setNodeId(other).setEmpty(true).build());
        }
      }
    }
    return new TreeMap<>(answers);
  }

  /** Probes one node. */
  CompletableFuture<ProbeResponse> ask(String other) {
    return process.call(other, there -> there.requests().probe(), false);
  }

  private <T> T call(String id, Duration deadline, Function<SimulatedProcess, T> work)
      throws PeerException {
    if (members.member(id).isEmpty()) {
      throw new PeerException(Peers.noMember(id));
    }
    try {
      return waits.await(process.call(id, work, true), deadline);
    } catch (TimeoutException e) {
      throw new PeerException(Status.DEADLINE_EXCEEDED.asRuntimeException());
    } catch (ExecutionException e) {
      throw new PeerException(e.getCause());
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void found(String id, FoundRequest request, Duration deadline) throws PeerException {
    try {
      boolean _ =
          call(
              id,
              deadline,
              there -> {
                there.requests().found(request);
                return true;
              });
    } catch (PeerException e) {
      if (!process.has(FormationBug.A_MAJORITY_FOUNDS)) {
        throw e;
      }
    }
  }

  @Override
  public JoinResponse join(String id, JoinRequest request, Duration deadline) throws PeerException {
    if (request.getDiskEmpty() && process.has(FormationBug.A_LOST_DISK_IS_NOT_FORGOTTEN)) {
      return JoinResponse.getDefaultInstance();
    }
    return call(id, deadline, there -> there.requests().join(request));
  }

  @Override
  public void promote(String id, PromoteRequest request, Duration deadline) throws PeerException {
    boolean _ =
        call(
            id,
            deadline,
            there -> {
              there.requests().promote(request);
              return true;
            });
  }
}
