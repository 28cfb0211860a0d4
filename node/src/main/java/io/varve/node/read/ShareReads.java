package io.varve.node.read;

import static io.varve.node.read.PageReads.throwIfPresent;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.node.security.RevokedUsers;
import io.varve.node.wire.Fields;
import io.varve.proto.v1.CheckShareRequest;
import io.varve.proto.v1.CheckShareResponse;
import io.varve.proto.v1.ListSharesRequest;
import io.varve.proto.v1.ListSharesResponse;
import io.varve.proto.v1.ReadLatestRequest;
import io.varve.proto.v1.Share;
import io.varve.proto.v1.ShareAccess;
import io.varve.proto.v1.ShareHolder;
import io.varve.sources.ShareRecords;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredShares;
import io.varve.statemachine.validation.AppendValidator;
import io.varve.statemachine.validation.ShareStructure;
import java.util.Base64;
import java.util.List;

/** Lists and checks shares. Thread-safe. */
final class ShareReads {
  private final LogReader defaultLog;
  private final AppendValidator validator;

  ShareReads(LogReader defaultLog, AppendValidator validator) {
    this.defaultLog = defaultLog;
    this.validator = validator;
  }

  void validate(ListSharesRequest request) {
    if (request.hasHolder()) {
      throwIfPresent(ShareStructure.check(request.getHolder(), "holder"));
    }
    throwIfPresent(validator.checkPrefix(request.getUnder(), "under"));
    PageReads.checkLimit(request.getLimit());
  }

  ListSharesResponse list(LogReader log, ListSharesRequest request) {
    // Read the head first, so that the page is at least that fresh.
    ListSharesResponse.Builder response =
        ListSharesResponse.newBuilder().setLogIdentity(log.logIdentity()).setHead(log.head());
    ReadLatestRequest after = decode(request.getAfter());
    PrefixPage page =
        PrefixPage.read(
            log,
            ReadLatestRequest.newBuilder()
                .setSourcePrefix(
                    request.hasHolder()
                        ? ShareRecords.source(request.getHolder())
                        : ShareRecords.SOURCES)
                .setKeyPrefix(request.getUnder())
                .setAfterSource(after.getAfterSource())
                .setAfterKey(after.getAfterKey())
                .build(),
            PageReads.entries(request.getLimit()));
    StoredShares shares = new StoredShares(log);
    page.events().forEach(record -> shares.decode(record).ifPresent(response::addShares));
    if (!page.lastSource().isEmpty()) {
      ReadLatestRequest next =
          ReadLatestRequest.newBuilder()
              .setAfterSource(page.lastSource())
              .setAfterKey(page.lastKey())
              .build();
      response.setNext(Base64.getUrlEncoder().withoutPadding().encodeToString(next.toByteArray()));
    }
    return response.build();
  }

  private static ReadLatestRequest decode(String token) {
    try {
      ReadLatestRequest after = ReadLatestRequest.parseFrom(Base64.getUrlDecoder().decode(token));
      if (token.isEmpty() || ShareRecords.areIn(after.getAfterSource())) {
        return after;
      }
    } catch (InvalidProtocolBufferException | IllegalArgumentException malformed) {
      // Reported below.
    }
    throw Fields.invalid("after", "is not the 'next' of a page of shares");
  }

  void validate(CheckShareRequest request) {
    validateCaller(request.getHoldersList());
    throwIfPresent(validator.checkSource(request.getSource(), "source"));
  }

  static void validateCaller(List<ShareHolder> holders) {
    if (holders.isEmpty() || holders.size() > 2) {
      throw Fields.invalid(
          "holders", "has " + holders.size() + " entries; expected a user, a client, or both");
    }
    for (int i = 0; i < holders.size(); i++) {
      throwIfPresent(ShareStructure.check(holders.get(i), "holders[" + i + "]"));
    }
  }

  boolean isRevoked(List<ShareHolder> caller) {
    return caller.stream().anyMatch(holder -> RevokedUsers.isRevoked(holder, defaultLog));
  }

  CheckShareResponse check(LogReader log, CheckShareRequest request) {
    CheckShareResponse.Builder response =
        CheckShareResponse.newBuilder().setLogIdentity(log.logIdentity()).setHead(log.head());
    int access = ShareAccess.SHARE_ACCESS_NONE_VALUE;
    for (ShareHolder holder : request.getHoldersList()) {
      String records = ShareRecords.source(holder);
      // Read the version first, so that a concurrent change fails the condition.
      long version = log.version(records);
      response.addConditionsBuilder().setSource(records).setExactly(version);
      StoredShares shares = new StoredShares(log);
      String source = request.getSource();
      for (int end = source.length();
          version > 0 && end > 0;
          end = source.offsetByCodePoints(end, -1)) {
        access =
            Math.max(
                access,
                shares
                    .current(records, source.substring(0, end))
                    .map(Share::getAccessValue)
                    .orElse(0));
      }
    }
    boolean revoked = isRevoked(request.getHoldersList());
    return response.setAccessValue(revoked ? ShareAccess.SHARE_ACCESS_NONE_VALUE : access).build();
  }
}
