package io.varve.client.internal.transport;

import io.varve.client.ExpectedVersion;
import io.varve.client.ListSharesOptions;
import io.varve.client.Share;
import io.varve.client.ShareCheck;
import io.varve.client.internal.api.SharesPage;
import io.varve.proto.v1.CheckRevocationRequest;
import io.varve.proto.v1.CheckShareRequest;
import io.varve.proto.v1.CheckShareResponse;
import io.varve.proto.v1.ListSharesRequest;
import io.varve.proto.v1.ListSharesResponse;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.ShareAccess;
import io.varve.proto.v1.ShareHolder;
import java.util.List;
import java.util.Optional;

/** Converts shares to and from their wire messages. */
public final class ShareMessages {
  private ShareMessages() {}

  /** The entry of an append. */
  public static NewEvent entry(Share share) {
    NewEvent.Builder entry = NewEvent.newBuilder();
    entry
        .getShareBuilder()
        .setHolder(holder(share.holder()))
        .setPrefix(share.prefix())
        .setAccess(
            switch (share.access()) {
              case NONE -> ShareAccess.SHARE_ACCESS_NONE;
              case READ -> ShareAccess.SHARE_ACCESS_READ;
              case READ_AND_APPEND -> ShareAccess.SHARE_ACCESS_READ_AND_APPEND;
            });
    return entry.build();
  }

  public static ListSharesRequest request(ListSharesOptions options) {
    ListSharesRequest.Builder request =
        ListSharesRequest.newBuilder()
            .setUnder(options.under())
            .setAfter(options.after())
            .setLimit(options.pageSize())
            .setConsistency(Convert.consistency(options.consistency()));
    options.holder().map(ShareMessages::holder).ifPresent(request::setHolder);
    return request.build();
  }

  public static CheckShareRequest request(List<Share.Holder> caller, String source) {
    return CheckShareRequest.newBuilder()
        .addAllHolders(caller.stream().map(ShareMessages::holder).toList())
        .setSource(source)
        .build();
  }

  public static CheckRevocationRequest revocationRequest(List<Share.Holder> caller) {
    return CheckRevocationRequest.newBuilder()
        .addAllHolders(caller.stream().map(ShareMessages::holder).toList())
        .build();
  }

  public static SharesPage page(ListSharesOptions asked, ListSharesResponse response) {
    return new SharesPage(
        response.getSharesList().stream().map(ShareMessages::share).toList(),
        response.getHead(),
        Optional.of(response.getNext())
            .filter(next -> !next.isEmpty())
            .map(next ->
                new ListSharesOptions(
                    asked.holder(), asked.under(), next, asked.pageSize(), asked.consistency())));
  }

  public static ShareCheck check(CheckShareResponse response) {
    return new ShareCheck(
        access(response.getAccess()),
        response.getConditionsList().stream()
            .map(one -> ExpectedVersion.exactly(one.getSource(), one.getExactly()))
            .toList());
  }

  private static ShareHolder holder(Share.Holder holder) {
    return switch (holder.kind()) {
      case USER -> ShareHolder.newBuilder().setUser(holder.id()).build();
      case CLIENT -> ShareHolder.newBuilder().setClient(holder.id()).build();
    };
  }

  public static Share share(io.varve.proto.v1.Share share) {
    ShareHolder holder = share.getHolder();
    return new Share(
        holder.hasUser() ? Share.with(holder.getUser()) : Share.withClient(holder.getClient()),
        share.getPrefix(),
        access(share.getAccess()));
  }

  private static Share.Access access(ShareAccess access) {
    return switch (access) {
      case SHARE_ACCESS_READ -> Share.Access.READ;
      case SHARE_ACCESS_READ_AND_APPEND -> Share.Access.READ_AND_APPEND;
      default -> Share.Access.NONE;
    };
  }
}
