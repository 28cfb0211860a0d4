package io.varve.node.read;

import com.google.protobuf.ByteString;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.node.wire.Events;
import io.varve.node.wire.Fields;
import io.varve.node.wire.Timestamps;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.ListSourcesRequest;
import io.varve.proto.v1.ListSourcesResponse;
import io.varve.proto.v1.ListTimersRequest;
import io.varve.proto.v1.ListTimersResponse;
import io.varve.proto.v1.ReadLatestRequest;
import io.varve.proto.v1.ReadLatestResponse;
import io.varve.proto.v1.SourceState;
import io.varve.statemachine.AppendOutcome.Refused;
import io.varve.statemachine.KeyedEventPage;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.SourcePage;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.StoredTimer;
import io.varve.statemachine.TimerSlot;
import io.varve.statemachine.validation.AppendValidator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Serves paginated reads. Each page is bounded and says where the next begins. */
final class PageReads {

  static final int MAX_ENTRIES = 1_000;

  /** A page is full once its payloads and metadata reach this size. */
  static final long PAGE_BYTES = 1 << 20;

  private final LogReader reader;
  private final AppendValidator validator;
  private final Supplier<ByteString> logIdentity;

  PageReads(LogReader reader, AppendValidator validator, Supplier<ByteString> logIdentity) {
    this.reader = reader;
    this.validator = validator;
    this.logIdentity = logIdentity;
  }

  /** Refuses a malformed request. */
  void check(ReadLatestRequest request) {
    throwIfPresent(validator.checkPrefix(request.getSourcePrefix(), "source_prefix"));
    throwIfPresent(validator.checkPrefix(request.getAfterSource(), "after_source"));
    if (request.getSourcePrefix().isEmpty()) {
      throwIfPresent(validator.checkSource(request.getSource(), "source"));
    } else if (!request.getSource().isEmpty()) {
      throw new ErrorException(
          Errors.invalid("source_prefix", "source and source_prefix are mutually exclusive"));
    }
    throwIfPresent(validator.checkPrefix(request.getKeyPrefix(), "key_prefix"));
    throwIfPresent(validator.checkPrefix(request.getAfterKey(), "after_key"));
    checkLimit(request.getLimit());
    Positions.checked(request.getAsOf(), "as_of");
    Positions.checked(request.getConsistency().getAtLeast(), "consistency.at_least");
  }

  ReadLatestResponse latest(ReadLatestRequest request) {
    // Read the head first, so that the page is at least that fresh.
    long head = reader.head();
    ReadLatestResponse.Builder response =
        ReadLatestResponse.newBuilder()
            .setLogIdentity(logIdentity.get())
            .setAsOf(request.getAsOf() == 0 ? head : request.getAsOf());
    int max = entries(request.getLimit());
    List<StoredEvent> events;
    if (request.getSourcePrefix().isEmpty()) {
      KeyedEventPage page =
          reader.latest(
              request.getSource(), request.getKeyPrefix(), request.getAfterKey(), max, PAGE_BYTES);
      response.setMore(page.lastKey().isPresent()).setLastKey(page.lastKey().orElse(""));
      events = page.events();
    } else {
      PrefixPage page = PrefixPage.read(reader, request, max);
      response
          .setMore(!page.lastSource().isEmpty())
          .setLastSource(page.lastSource())
          .setLastKey(page.lastKey());
      events = page.events();
    }
    return response
        .setUnknownFields(Events.asField(ReadLatestResponse.EVENTS_FIELD_NUMBER, events))
        .build();
  }

  /** Refuses a malformed request. */
  void check(ListSourcesRequest request) {
    throwIfPresent(validator.checkPrefix(request.getPrefix(), "prefix"));
    throwIfPresent(validator.checkPrefix(request.getAfterSource(), "after_source"));
    checkLimit(request.getLimit());
    Positions.checked(request.getExpiredFrom(), "expired_from");
  }

  ListSourcesResponse sources(ListSourcesRequest request) {
    int limit = entries(request.getLimit());
    SourcePage page =
        request.getExpiredFrom() == 0
            ? reader.sources(request.getPrefix(), request.getAfterSource(), limit)
            : reader.expiredSources(
                request.getPrefix(), request.getAfterSource(), request.getExpiredFrom(), limit);
    ListSourcesResponse.Builder response =
        ListSourcesResponse.newBuilder()
            .setLogIdentity(logIdentity.get())
            // Read the head last, to cover events applied during the listing.
            .setHead(reader.head())
            .setMore(page.more());
    page.sources()
        .forEach(source ->
            response.addSources(
                SourceState.newBuilder()
                    .setSource(source.source())
                    .setVersion(source.version())
                    .setLastPosition(source.lastPosition())
                    .setExpiredUpToVersion(
                        Math.min(source.version(), reader.expiredUpToVersion(source.source())))));
    return response.build();
  }

  /** Refuses a malformed request. */
  void check(ListTimersRequest request) {
    throwIfPresent(validator.checkPrefix(request.getSource(), "source"));
    checkLimit(request.getLimit());
    Positions.checked(request.getAfterPosition(), "after_position");
    if (!Timestamps.isValid(request.getAfterDue())) {
      throw Fields.invalid("after_due", "is not a time in the years 1 to 9999");
    }
  }

  ListTimersResponse timers(ListTimersRequest request) {
    int limit = entries(request.getLimit());
    TimerSlot after =
        new TimerSlot(Timestamps.toMicros(request.getAfterDue()), request.getAfterPosition());
    ListTimersResponse.Builder response =
        ListTimersResponse.newBuilder()
            .setPaused(reader.timersPaused())
            .setLogIdentity(logIdentity.get())
            .setHead(reader.head());
    long bytes = 0;
    for (TimerSlot slot : reader.timers(request.getSource(), after, limit + 1)) {
      if (response.getTimersCount() == limit || bytes >= PAGE_BYTES) {
        return response.setMore(true).build();
      }
      Optional<StoredTimer> timer = StoredTimer.of(reader.event(slot.position()));
      if (timer.isEmpty()) {
        throw new ErrorException(
            ErrorCode.ERROR_CODE_UNAVAILABLE, "a timer was erased during the listing; retry");
      }
      bytes += timer.get().request().getSerializedSize();
      response
          .addTimersBuilder()
          .setName(timer.get().request().getTimer().getName())
          .setDue(Timestamps.ofMicros(slot.dueMicros()))
          .setPosition(slot.position())
          .setEvent(timer.get().event());
    }
    return response.build();
  }

  static int entries(int limit) {
    return limit == 0 ? MAX_ENTRIES : limit;
  }

  static void checkLimit(int limit) {
    if (limit < 0 || limit > MAX_ENTRIES) {
      throw new ErrorException(
          Errors.invalid(
              "limit",
              "limit is " + Integer.toUnsignedString(limit) + "; the maximum is " + MAX_ENTRIES));
    }
  }

  static void throwIfPresent(Optional<Refused> refused) {
    if (refused.isPresent()) {
      throw new ErrorException(Errors.of(refused.get()));
    }
  }
}
