package io.varve.node.cluster;

import io.varve.proto.v1.MemberRole;
import java.util.Optional;

/**
 * A node's Raft status at one moment.
 *
 * @param role the node's role
 * @param leader the leader's id, if known
 * @param term the current term
 */
public record RaftStatus(MemberRole role, Optional<String> leader, long term) {}
