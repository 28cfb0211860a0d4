package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.HttpResponse;
import io.varve.client.ClusterDescription;
import io.varve.client.ClusterDescription.Member;
import io.varve.gateway.cluster.Cluster;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Exchange;
import io.varve.gateway.http.HttpResponses;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** {@code GET /v1/cluster}: one node's view of the members. Needs no majority. */
final class ClusterEndpoint implements Endpoint {
  private final Cluster cluster;
  private final CachedCall<ClusterDescription> described;

  ClusterEndpoint(Cluster cluster) {
    this.cluster = cluster;
    this.described = new CachedCall<>(() -> cluster.call(client -> client.describeAsync()));
  }

  @Override
  public CompletableFuture<HttpResponse> answer(Exchange exchange) {
    Access.requireOperator(exchange.caller(), "viewing the cluster");
    return cluster.call(
        exchange.expectedIdentity(),
        client ->
            described
                .get()
                .thenCombine(
                    cluster.identity(),
                    (first, identity) -> answer(first, identity, client.clusters().size())));
  }

  private static HttpResponse answer(ClusterDescription described, UUID identity, int clusters) {
    long head = described.members().stream().mapToLong(Member::head).max().orElse(0);
    return HttpResponses.json(
        identity,
        HttpResponses.object(
            identity,
            out -> {
              if (described.clusterId().isPresent()) {
                out.writeStringProperty("clusterId", described.clusterId().get().toString());
              }
              if (described.leaderId().isPresent()) {
                out.writeStringProperty("leader", described.leaderId().get());
              }
              if (clusters > 1) {
                out.writeNumberProperty("clusters", clusters);
              }
              out.writeNumberProperty("term", described.term());
              out.writeNumberProperty("head", head);
              out.writeArrayPropertyStart("members");
              for (Member member : described.members()) {
                out.writeStartObject();
                out.writeStringProperty("id", member.id());
                out.writeStringProperty("clientAddress", member.clientAddress());
                out.writeStringProperty("peerAddress", member.peerAddress());
                out.writeStringProperty("role", member.role().name().toLowerCase(Locale.ROOT));
                out.writeBooleanProperty("reachable", member.reachable());
                out.writeNumberProperty("head", member.head());
                out.writeNumberProperty("appliedIndex", member.appliedIndex());
                if (member.reachable()) {
                  out.writeNumberProperty("lag", head - member.head());
                }
                out.writeEndObject();
              }
              out.writeEndArray();
            }));
  }
}
