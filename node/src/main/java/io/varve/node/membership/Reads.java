package io.varve.node.membership;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;

/** Read indexes, as the formation needs them. Thread-safe. */
public interface Reads {

  /** The Raft server that runs from now on, and the cluster it is of. */
  void member(ByteString clusterId, GroupMember member);

  /** There is none now. */
  void noMember();

  /** Completes when whatever was acknowledged before this call is applied here. */
  CompletableFuture<Void> barrier();

  /** A read index, if this node leads. */
  CompletableFuture<Long> asLeader();
}
