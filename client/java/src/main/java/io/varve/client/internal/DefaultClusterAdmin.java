package io.varve.client.internal;

import io.grpc.MethodDescriptor;
import io.varve.client.ClusterAdmin;
import io.varve.client.internal.transport.Unary;
import io.varve.proto.v1.ActivateRequest;
import io.varve.proto.v1.ActivateResponse;
import io.varve.proto.v1.AddMemberRequest;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.PromoteMemberRequest;
import io.varve.proto.v1.RemoveMemberRequest;
import io.varve.proto.v1.TransferLeadershipRequest;
import io.varve.proto.v1.TransferLeadershipResponse;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** Sends cluster changes to the leader if it is known; any other node forwards them. */
final class DefaultClusterAdmin implements ClusterAdmin {

  /** Blocks for a result, if the calling thread is allowed to block. */
  interface Waiter {
    <T> T await(Supplier<CompletableFuture<T>> answer);
  }

  private final Unary unary;
  private final Duration deadline;
  private final Waiter waiter;
  private final List<String> expected;

  DefaultClusterAdmin(Unary unary, Duration deadline, Waiter waiter, Collection<String> expected) {
    this.unary = unary;
    this.deadline = deadline;
    this.waiter = waiter;
    this.expected = List.copyOf(expected);
  }

  @Override
  public ClusterAdmin expecting(Collection<String> memberIds) {
    return new DefaultClusterAdmin(unary, deadline, waiter, memberIds);
  }

  @Override
  public CompletableFuture<Void> addMemberAsync(
      String id, String peerAddress, String clientAddress) {
    return add(member(id, peerAddress, clientAddress));
  }

  @Override
  public void addMember(String id, String peerAddress, String clientAddress) {
    Void _ = waiter.await(() -> addMemberAsync(id, peerAddress, clientAddress));
  }

  @Override
  public CompletableFuture<Void> addListenerAsync(
      String id, String peerAddress, String clientAddress) {
    return add(member(id, peerAddress, clientAddress).setListener(true));
  }

  @Override
  public void addListener(String id, String peerAddress, String clientAddress) {
    Void _ = waiter.await(() -> addListenerAsync(id, peerAddress, clientAddress));
  }

  @Override
  public void addStandby(String id, String peerAddress, String clientAddress) {
    Void _ =
        waiter.await(
            () -> add(member(id, peerAddress, clientAddress).setListener(true).setStandby(true)));
  }

  private static AddMemberRequest.Builder member(
      String id, String peerAddress, String clientAddress) {
    return AddMemberRequest.newBuilder()
        .setId(id)
        .setPeerAddress(peerAddress)
        .setClientAddress(clientAddress);
  }

  private CompletableFuture<Void> add(AddMemberRequest.Builder member) {
    return change(
        ClusterServiceGrpc.getAddMemberMethod(), member.addAllExpectedMembers(expected).build());
  }

  @Override
  public CompletableFuture<Void> promoteMemberAsync(String id) {
    return change(
        ClusterServiceGrpc.getPromoteMemberMethod(),
        PromoteMemberRequest.newBuilder().setId(id).addAllExpectedMembers(expected).build());
  }

  @Override
  public void promoteMember(String id) {
    Void _ = waiter.await(() -> promoteMemberAsync(id));
  }

  @Override
  public CompletableFuture<Void> removeMemberAsync(String id) {
    return remove(id, false);
  }

  @Override
  public void removeMember(String id) {
    Void _ = waiter.await(() -> removeMemberAsync(id));
  }

  @Override
  public CompletableFuture<Void> removeMemberEvenWithoutMajorityAsync(String id) {
    return remove(id, true);
  }

  @Override
  public void removeMemberEvenWithoutMajority(String id) {
    Void _ = waiter.await(() -> removeMemberEvenWithoutMajorityAsync(id));
  }

  private CompletableFuture<Void> remove(String id, boolean evenWithoutMajority) {
    return change(
        ClusterServiceGrpc.getRemoveMemberMethod(),
        RemoveMemberRequest.newBuilder()
            .setId(id)
            .addAllExpectedMembers(expected)
            .setEvenWithoutMajority(evenWithoutMajority)
            .build());
  }

  @Override
  public CompletableFuture<String> transferLeadershipAsync(String to) {
    return transfer(TransferLeadershipRequest.newBuilder().setTo(to).build());
  }

  @Override
  public String transferLeadership(String to) {
    return waiter.await(() -> transferLeadershipAsync(to));
  }

  @Override
  public CompletableFuture<String> stepDownAsync(String from) {
    return transfer(TransferLeadershipRequest.newBuilder().setFrom(from).build());
  }

  @Override
  public String stepDown(String from) {
    return waiter.await(() -> stepDownAsync(from));
  }

  @Override
  public CompletableFuture<Integer> activateAsync() {
    return call(
        ClusterServiceGrpc.getActivateMethod(),
        ActivateRequest.getDefaultInstance(),
        ActivateResponse::getFormatLevel);
  }

  @Override
  public int activate() {
    return waiter.await(this::activateAsync);
  }

  private CompletableFuture<String> transfer(TransferLeadershipRequest request) {
    return call(
        ClusterServiceGrpc.getTransferLeadershipMethod(),
        request,
        TransferLeadershipResponse::getLeaderId);
  }

  private <Q, R> CompletableFuture<Void> change(MethodDescriptor<Q, R> method, Q request) {
    return call(method, request, response -> (Void) null);
  }

  private <Q, R, T> CompletableFuture<T> call(
      MethodDescriptor<Q, R> method, Q request, Function<R, T> result) {
    return unary.call(method, () -> request, result, true, deadline);
  }
}
