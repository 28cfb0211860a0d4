package io.varve.node.membership;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;

/** The read-index operations that formation needs. Thread-safe. */
public interface ReadIndexProvider {

  /** Sets the running Raft server and its cluster id. */
  void member(ByteString clusterId, LocalRaftServer member);

  /** Clears the running Raft server. */
  void noMember();

  /** Completes when whatever was acknowledged before this call is applied here. */
  CompletableFuture<Void> barrier();

  /** A read index, if this node leads. */
  CompletableFuture<Long> asLeader();
}
