package io.varve.client.internal.transport;

import io.varve.client.InternalException;
import io.varve.client.VarveException;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.GetHeadRequest;
import io.varve.proto.v1.GetHeadResponse;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.Member;
import io.varve.proto.v1.ReadConsistency;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One leader discovery: queries all known nodes in parallel, and any nodes they name, until one
 * confirms that it is the leader. A follower's answer may be stale and is only a hint.
 *
 * <p>If the client cannot reach the leader but another node can, the search returns that node,
 * which forwards appends.
 */
public final class LeaderSearch {

  /** Called once, on a network thread. */
  public interface Callback {
    /**
     * Reports the node to send appends to.
     *
     * @param leads whether that node is the leader
     */
    void found(Address address, boolean leads);

    /** Reports that no suitable node was found. */
    void none(Failure failure);
  }

  /** How long to wait for the other nodes after the first response. */
  private static final long STRAGGLER_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final Nodes nodes;
  private final LogState log;
  private final Network network;
  private final long timeoutNanos;
  private final @Nullable Address avoid;
  private final Callback callback;

  // Guarded by this.
  private final Set<Address> asked = new HashSet<>();
  private int outstanding;
  private boolean over;
  private @Nullable Address answering;
  private @Nullable Address named;
  private @Nullable Address namedBy;
  private @Nullable Failure failure;
  private @Nullable Failure refusal;

  private LeaderSearch(
      Nodes nodes, LogState log, Network network, @Nullable Address avoid, Callback callback) {
    this.nodes = nodes;
    this.log = log;
    this.network = network;
    this.timeoutNanos = network.connectTimeout().toNanos();
    this.avoid = avoid;
    this.callback = callback;
  }

  /**
   * Starts a search.
   *
   * @param avoid a node to exclude even if it claims to be the leader
   */
  public static void start(
      Nodes nodes, LogState log, Network network, @Nullable Address avoid, Callback callback) {
    LeaderSearch search = new LeaderSearch(nodes, log, network, avoid, callback);
    // Hold an extra count until all nodes are queried, or early failures would end the search.
    synchronized (search) {
      search.outstanding++;
    }
    for (Address address : nodes.all()) {
      search.ask(address);
    }
    nodes.leader().ifPresent(search::ask);
    search.settled();
  }

  /** Asks one node for the leader; calls back on a network thread if it names one. */
  public static void askOne(
      Nodes nodes, LogState log, Network network, Address address, Consumer<Address> whenNamed) {
    UnaryCall.start(
        nodes,
        address,
        LogServiceGrpc.getGetHeadMethod(),
        request(log),
        network.connectTimeout().toNanos(),
        new UnaryCall.Callback<GetHeadResponse>() {
          @Override
          public void answered(GetHeadResponse response, Optional<Address> leader) {
            leader.ifPresent(whenNamed);
          }

          @Override
          public void failed(Failure failure, Optional<Address> leader) {
            leader.ifPresent(whenNamed);
          }
        });
  }

  /** Omits the log identity, because a restored log still knows its predecessor's appends. */
  private static GetHeadRequest request(LogState log) {
    return GetHeadRequest.newBuilder()
        .setLog(log.name())
        .setConsistency(ReadConsistency.newBuilder().setLocal(true))
        .build();
  }

  private void ask(Address address) {
    synchronized (this) {
      if (over || address.equals(avoid) || !asked.add(address)) {
        return;
      }
      outstanding++;
    }
    UnaryCall.start(
        nodes,
        address,
        LogServiceGrpc.getGetHeadMethod(),
        request(log),
        timeoutNanos,
        new UnaryCall.Callback<GetHeadResponse>() {
          @Override
          public void answered(GetHeadResponse response, Optional<Address> leader) {
            try {
              // Tolerate another identity only with a known head. Without one, no append id was
              // generated that a restored log could resolve.
              if (log.knownHead() == LogState.UNKNOWN
                  || !log.isAnother(response.getLogIdentity())) {
                log.learn(response.getLogIdentity(), response.getHead());
              }
            } catch (VarveException mismatch) {
              refused(new Failure(mismatch, false, true, Duration.ZERO));
              settled();
              return;
            }
            onResponse(address, leader);
          }

          @Override
          public void failed(Failure why, Optional<Address> leader) {
            if (why.retriable() || why.exception() instanceof InternalException) {
              // One node's internal error need not affect the others.
              note(new Failure(why.exception(), true, why.fromServer(), why.retryAfter()));
            } else {
              refused(why);
            }
            // Even a failing node may know the leader.
            leader
                .filter(named -> !named.equals(address))
                .ifPresent(named -> named(address, named));
            settled();
          }
        });
  }

  private void onResponse(Address address, Optional<Address> leader) {
    boolean first;
    synchronized (this) {
      first = answering == null;
      if (first) {
        answering = address;
      }
    }
    if (first) {
      hurry();
    }
    if (leader.isPresent()) {
      named(address, leader.get());
      settled();
    } else if (nodes.namesLeaders()) {
      // The node would have named the leader if it knew one.
      settled();
    } else {
      describe(address);
    }
  }

  private void named(Address by, Address leader) {
    if (leader.equals(by)) {
      found(by, true);
      return;
    }
    synchronized (this) {
      named = leader;
      namedBy = by;
    }
    if (nodes.learnsAddresses()) {
      ask(leader);
    }
  }

  /**
   * Asks a node whether it leads, for when leader addresses are not sent or must not be learned.
   */
  private void describe(Address address) {
    nodes.describe(
        address,
        timeoutNanos,
        new UnaryCall.Callback<DescribeResponse>() {
          @Override
          public void answered(DescribeResponse response, Optional<Address> leader) {
            learn(response);
            String leaderId = response.getLeaderId();
            if (!leaderId.isEmpty()) {
              if (leaderId.equals(response.getNodeId())) {
                found(address, true);
              } else {
                clientAddress(response, leaderId).ifPresent(named -> named(address, named));
              }
            }
            settled();
          }

          @Override
          public void failed(Failure why, Optional<Address> leader) {
            note(why);
            settled();
          }
        });
  }

  private void learn(DescribeResponse response) {
    nodes.learn(response.getMembersList().stream().map(Member::getClientAddress).toList());
  }

  private static Optional<Address> clientAddress(DescribeResponse response, String id) {
    for (Member member : response.getMembersList()) {
      if (member.getId().equals(id) && !member.getClientAddress().isEmpty()) {
        try {
          return Optional.of(Address.parse(member.getClientAddress()));
        } catch (IllegalArgumentException notAnAddress) {
          return Optional.empty();
        }
      }
    }
    return Optional.empty();
  }

  /** Sets a timeout so that a hung node does not delay the next search. */
  private void hurry() {
    // If the client is closed, the calls fail as well.
    network.networkThread().schedule(this::conclude, STRAGGLER_TIMEOUT_NANOS);
  }

  private void settled() {
    synchronized (this) {
      outstanding--;
      if (outstanding > 0) {
        return;
      }
    }
    conclude();
  }

  private void conclude() {
    Address leader;
    Address by;
    synchronized (this) {
      if (over) {
        return;
      }
      over = true;
      leader = named;
      // If no node serves the log, a detour would only hide the error.
      by = answering == null ? null : namedBy;
    }
    if (leader == null || by == null) {
      none();
      return;
    }
    Optional<Address> through = nodes.detour(leader);
    if (through.isPresent()) {
      callback.found(through.get(), false);
    } else {
      // Probe for the next search. Waiting here would delay the discovery of a new leader.
      lookForDetour(leader, by);
      none();
    }
  }

  /** Checks whether another node can reach a leader that this client cannot. */
  private void lookForDetour(Address leader, Address through) {
    nodes.describe(
        through,
        timeoutNanos,
        new UnaryCall.Callback<DescribeResponse>() {
          @Override
          public void answered(DescribeResponse response, Optional<Address> ignored) {
            for (Member member : response.getMembersList()) {
              if (member.getId().equals(response.getLeaderId()) && member.getReachable()) {
                nodes.detour(leader, through);
              }
            }
          }

          @Override
          public void failed(Failure why, Optional<Address> ignored) {
            // The next search asks again.
          }
        });
  }

  private void found(Address address, boolean leads) {
    synchronized (this) {
      if (over) {
        return;
      }
      over = true;
    }
    callback.found(address, leads);
  }

  private void none() {
    Failure why;
    synchronized (this) {
      why = refusal != null && answering == null ? refusal : failure;
    }
    callback.none(why == null ? Failure.local("no node knows a leader") : why);
  }

  private synchronized void note(Failure why) {
    failure = why;
  }

  private synchronized void refused(Failure why) {
    refusal = why;
  }
}
