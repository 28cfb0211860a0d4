package io.varve.node.read;

import static io.varve.node.Requests.append;
import static io.varve.node.Requests.event;
import static io.varve.node.Requests.id;
import static io.varve.node.Requests.ofType;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.node.LocalReplicator;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.BroadFilter;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.GetAppendRequest;
import io.varve.proto.v1.GetAppendResponse;
import io.varve.proto.v1.GetHeadRequest;
import io.varve.proto.v1.GetSourceRequest;
import io.varve.proto.v1.GetSourceResponse;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.PrefixFilter;
import io.varve.proto.v1.ReadConsistency;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.proto.v1.SubscribeResponse;
import io.varve.statemachine.validation.AppendLimits;
import io.varve.statemachine.validation.AppendValidator;
import io.varve.testing.Eventually;
import io.varve.testing.logging.LogCapture;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Timeout(60)
@Isolated("captures the log of all threads")
@Tag("integration")
class LogReadsTest {

  private static final ReadConsistency LOCAL = ReadConsistency.newBuilder().setLocal(true).build();

  @TempDir private Path directory;
  private LocalReplicator raft;
  private LogReads reads;

  @BeforeEach
  void start() {
    raft = new LocalReplicator(directory, 10);
    open(options -> options);
  }

  @AfterEach
  void stop() {
    reads.close();
    raft.close();
  }

  private void open(UnaryOperator<ReadLimits.Builder> change) {
    reads =
        new LogReads(
            raft.logs(),
            raft,
            new AppendValidator(AppendLimits.defaults()),
            () -> LocalReplicator.LOG_IDENTITY,
            change.apply(ReadLimits.builder()).build(),
            DiskHistories.none());
    raft.onHeadMoved(reads::headMoved);
  }

  private void reopen(UnaryOperator<ReadLimits.Builder> change) {
    reads.close();
    open(change);
  }

  private void commit(Append... appends) {
    raft.replicate(TestCluster.command(appends)).join();
  }

  private void commit(String source, String... types) {
    for (String type : types) {
      commit(append(source, type));
    }
  }

  private static long soon() {
    return System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
  }

  private static long inMillis(long millis) {
    return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
  }

  private static Error error(CompletableFuture<?> answer) {
    try {
      answer.join();
    } catch (CompletionException e) {
      return Errors.of(e);
    }
    throw new AssertionError("no error");
  }

  private List<Long> read(ReadRequest.Builder request) throws Exception {
    PacedSink<ReadResponse> sink = PacedSink.eager();
    reads.read(request.build(), sink, soon());
    assertThat(sink.end()).isEqualTo(Error.getDefaultInstance());
    List<Long> positions = new ArrayList<>();
    while (sink.waiting() > 0) {
      ReadResponse response = sink.next();
      assertThat(response.getHead()).isEqualTo(raft.reader().head());
      assertThat(response.getLogIdentity()).isEqualTo(LocalReplicator.LOG_IDENTITY);
      response.getEventsList().forEach(event -> positions.add(event.getPosition()));
    }
    return positions;
  }

  private Error readError(ReadRequest.Builder request) throws Exception {
    PacedSink<ReadResponse> sink = PacedSink.eager();
    reads.read(request.build(), sink, soon());
    return sink.end();
  }

  private PacedSink<SubscribeResponse> subscribe(SubscribeRequest.Builder request) {
    PacedSink<SubscribeResponse> sink = PacedSink.eager();
    reads.subscribe(request.build(), sink, soon());
    return sink;
  }

  private static List<Long> positions(SubscribeResponse response) {
    return response.getBatch().getEventsList().stream().map(RecordedEvent::getPosition).toList();
  }

  private static ReadRequest.Builder all() {
    return ReadRequest.newBuilder();
  }

  // ---- unary reads

  @Test
  void headIncludesRecordedTime() {
    assertThat(reads.head(GetHeadRequest.getDefaultInstance(), soon()).join())
        .matches(response -> response.getHead() == 0 && !response.hasRecorded());
    commit("a", "T");
    assertThat(reads.head(GetHeadRequest.getDefaultInstance(), soon()).join())
        .matches(response -> response.getHead() == 1 && response.getRecorded().getSeconds() > 0);
  }

  @Test
  void getSourceReturnsVersionAndLastPosition() {
    commit("a", "T", "T");
    commit("b", "T");
    GetSourceResponse a =
        reads.source(GetSourceRequest.newBuilder().setSource("a").build(), soon()).join();
    assertThat(a.getVersion()).isEqualTo(2);
    assertThat(a.getLastPosition()).isEqualTo(2);
    assertThat(a.getHead()).isEqualTo(3);
    GetSourceResponse none =
        reads.source(GetSourceRequest.newBuilder().setSource("none").build(), soon()).join();
    assertThat(none.getVersion()).isZero();
    assertThat(none.getLastPosition()).isZero();
    Error error = error(reads.source(GetSourceRequest.getDefaultInstance(), soon()));
    assertThat(error.getCode()).isEqualTo(ErrorCode.ERROR_CODE_INVALID_ARGUMENT);
    assertThat(error.getField()).isEqualTo("source");
  }

  private CompletableFuture<GetAppendResponse> lookUp(UUID uuid, long known) {
    return reads.append(GetAppendRequest.newBuilder().setAppendId(id(uuid, known)).build(), soon());
  }

  @Test
  void getAppendReturnsOutcomeOnceCommitted() {
    UUID uuid = UUID.randomUUID();
    assertThat(lookUp(uuid, 0).join().hasAppended()).isFalse();
    commit(append("a", "T").toBuilder().setAppendId(id(uuid, 0)).build());
    GetAppendResponse found = lookUp(uuid, 0).join();
    assertThat(found.getAppended().getFirstPosition()).isEqualTo(1);
    assertThat(found.getAppended().getReplayed()).isTrue();
    assertThat(found.getAppended().getVersions(0).getVersion()).isEqualTo(1);
    assertThat(found.getHead()).isEqualTo(1);
  }

  @Test
  void getAppendOutsideDedupWindowFailsWithFateUnknown() {
    UUID uuid = UUID.randomUUID();
    commit(append("a", "T").toBuilder().setAppendId(id(uuid, 0)).build());
    for (int i = 0; i < 10; i++) {
      commit("b", "T");
    }
    // With a dedup window of 10 and the head at 11, position 1 is outside the window.
    assertThat(error(lookUp(uuid, 0)).getCode()).isEqualTo(ErrorCode.ERROR_CODE_FATE_UNKNOWN);
    assertThat(lookUp(UUID.randomUUID(), 1).join().hasAppended()).isFalse();
    Error above = error(lookUp(uuid, 12));
    assertThat(above.getCode()).isEqualTo(ErrorCode.ERROR_CODE_OUT_OF_RANGE);
    assertThat(above.getField()).isEqualTo("append_id.known_position");
  }

  @Test
  void getAppendRequiresIdAndKnownPosition() {
    assertThat(error(reads.append(GetAppendRequest.getDefaultInstance(), soon())).getField())
        .isEqualTo("append_id.id");
    GetAppendRequest.Builder unknown = GetAppendRequest.newBuilder();
    unknown.setAppendId(id(UUID.randomUUID(), 0).toBuilder().clearKnownPosition());
    assertThat(error(reads.append(unknown.build(), soon())).getField())
        .isEqualTo("append_id.known_position");
  }

  // ---- freshness

  @Test
  void onlyLocalReadsSucceedWithoutQuorum() throws Exception {
    commit("a", "T");
    raft.setMajority(false);
    Error error = error(reads.head(GetHeadRequest.getDefaultInstance(), inMillis(100)));
    assertThat(error.getCode()).isEqualTo(ErrorCode.ERROR_CODE_UNAVAILABLE);
    assertThat(error.hasRetryAfter()).isTrue();
    assertThat(read(all().setConsistency(LOCAL))).containsExactly(1L);
    // The read succeeds if the quorum returns before its deadline.
    CompletableFuture<?> patient = reads.head(GetHeadRequest.getDefaultInstance(), soon());
    assertThat(patient).isNotDone();
    raft.setMajority(true);
    patient.join();
  }

  @Test
  void readIndexTimeoutFailsUnavailable() {
    raft.hold();
    Error error = error(reads.head(GetHeadRequest.getDefaultInstance(), inMillis(100)));
    assertThat(error.getCode()).isEqualTo(ErrorCode.ERROR_CODE_UNAVAILABLE);
    raft.release();
  }

  @Test
  void readWaitsForRequestedMinimumPosition() {
    GetHeadRequest request =
        GetHeadRequest.newBuilder().setConsistency(LOCAL.toBuilder().setAtLeast(2)).build();
    CompletableFuture<?> waiting = reads.head(request, soon());
    commit("a", "T");
    assertThat(waiting).isNotDone();
    commit("a", "T");
    assertThat(waiting.join()).isNotNull();
    GetHeadRequest beyond =
        GetHeadRequest.newBuilder().setConsistency(LOCAL.toBuilder().setAtLeast(9)).build();
    Error error = error(reads.head(beyond, inMillis(50)));
    assertThat(error.getCode()).isEqualTo(ErrorCode.ERROR_CODE_DEADLINE_EXCEEDED);
    assertThat(error.getMessage()).contains("9").contains("the head is 2");
  }

  // ---- finite reads

  @Test
  void logIsReadForwardAndBackward() throws Exception {
    assertThat(read(all())).isEmpty();
    commit("a", "T", "T");
    commit("b", "U", "T");
    assertThat(read(all())).containsExactly(1L, 2L, 3L, 4L);
    assertThat(read(all().setBackward(true))).containsExactly(4L, 3L, 2L, 1L);
    assertThat(read(all().setFromPosition(3))).containsExactly(3L, 4L);
    assertThat(read(all().setFromPosition(3).setBackward(true))).containsExactly(3L, 2L, 1L);
    assertThat(read(all().setFromPosition(0))).containsExactly(1L, 2L, 3L, 4L);
    assertThat(read(all().setFromPosition(0).setBackward(true))).isEmpty();
    assertThat(read(all().setFromPosition(9))).isEmpty();
    assertThat(read(all().setFromPosition(9).setBackward(true))).hasSize(4);
    assertThat(read(all().setLimit(2))).containsExactly(1L, 2L);
    assertThat(read(all().setLimit(4))).hasSize(4);
  }

  @Test
  void sourceIsReadByVersionOrPosition() throws Exception {
    commit("a", "T");
    commit("b", "T");
    commit("a", "T");
    commit("b", "T");
    commit("a", "T");
    ReadRequest.Builder a = all().setSource("a");
    assertThat(read(a)).containsExactly(1L, 3L, 5L);
    assertThat(read(a.clone().setBackward(true))).containsExactly(5L, 3L, 1L);
    assertThat(read(a.clone().setFromVersion(2))).containsExactly(3L, 5L);
    assertThat(read(a.clone().setFromVersion(2).setBackward(true))).containsExactly(3L, 1L);
    assertThat(read(a.clone().setFromVersion(0))).hasSize(3);
    assertThat(read(a.clone().setFromVersion(0).setBackward(true))).isEmpty();
    assertThat(read(a.clone().setFromVersion(9))).isEmpty();
    for (int position = 0; position <= 6; position++) {
      int from = position;
      assertThat(read(a.clone().setFromPosition(from)))
          .isEqualTo(List.of(1L, 3L, 5L).stream().filter(p -> p >= from).toList());
      assertThat(read(a.clone().setFromPosition(from).setBackward(true)))
          .isEqualTo(List.of(5L, 3L, 1L).stream().filter(p -> p <= from).toList());
    }
    assertThat(read(all().setSource("none"))).isEmpty();
    assertThat(read(all().setSource("none").setBackward(true).setFromPosition(3))).isEmpty();
  }

  @Test
  void filteredReadHonorsStartDirectionAndLimit() throws Exception {
    commit("a", "T", "U", "T", "U", "T");
    ReadRequest.Builder t = all().setFilter(ofType("T"));
    assertThat(read(t)).containsExactly(1L, 3L, 5L);
    assertThat(read(t.clone().setFromPosition(2))).containsExactly(3L, 5L);
    assertThat(read(t.clone().setFromPosition(4).setBackward(true))).containsExactly(3L, 1L);
    assertThat(read(t.clone().setLimit(1).setBackward(true))).containsExactly(5L);
  }

  private static Filter allBut(Filter of, String... types) {
    return Filter.newBuilder()
        .setBroad(
            BroadFilter.newBuilder()
                .addAllAnyOf(of.getAnyOfList())
                .addAllExceptTypes(List.of(types)))
        .build();
  }

  @Test
  void prefixesOfSourcesNarrowABroadFilter() throws Exception {
    commit("t/1", "T", "U");
    commit("t2", "T");
    commit("u/1", "T");
    commit("t/", "T");
    PrefixFilter.Builder under = PrefixFilter.newBuilder().addSourcePrefixes("t/");
    assertThat(read(all().setFilter(Filter.newBuilder().setPrefixed(under))))
        .containsExactly(1L, 2L, 5L);
    under.addSourcePrefixes("u").setOf(allBut(Filter.getDefaultInstance(), "U").getBroad());
    assertThat(read(all().setFilter(Filter.newBuilder().setPrefixed(under)).setBackward(true)))
        .containsExactly(5L, 4L, 1L);
  }

  @Test
  void broadFilterReadHonorsStartDirectionAndLimit() throws Exception {
    commit("a", "T", "U", "V", "T", "U", "V", "T");
    Filter any = Filter.getDefaultInstance();
    Filter ofTorU = ofType("T").toBuilder().addAllAnyOf(ofType("U").getAnyOfList()).build();
    assertThat(read(ReadRequest.newBuilder().setFilter(allBut(any))))
        .containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L);
    assertThat(read(ReadRequest.newBuilder().setFilter(allBut(any, "U", "V"))))
        .containsExactly(1L, 4L, 7L);
    assertThat(
            read(
                ReadRequest.newBuilder()
                    .setFilter(allBut(ofTorU, "U"))
                    .setFromPosition(6)
                    .setBackward(true)))
        .containsExactly(4L, 1L);
    assertThat(
            read(
                ReadRequest.newBuilder()
                    .setFilter(allBut(any, "T"))
                    .setFromPosition(3)
                    .setLimit(2)))
        .containsExactly(3L, 5L);
  }

  /** The client sees progress, and could resume from there on another node. */
  @Test
  void readReportsProgressWhileSkippingEvents() throws Exception {
    reopen(options -> options.batchEvents(256).windowEvents(4_096).checkpointPositions(5));
    commit("a", "T", "U", "U", "U", "U", "U", "U", "U", "U", "U", "U", "U", "T");
    Filter filter = allBut(Filter.getDefaultInstance(), "U");
    PacedSink<ReadResponse> sink = PacedSink.eager();

    reads.read(ReadRequest.newBuilder().setFilter(filter).build(), sink, soon());

    List<Long> lookedAt = new ArrayList<>();
    List<Long> positions = new ArrayList<>();
    assertThat(sink.end()).isEqualTo(Error.getDefaultInstance());
    while (sink.waiting() > 0) {
      ReadResponse response = sink.next();
      assertThat(response.getHead()).isEqualTo(13);
      lookedAt.add(response.getLookedAt());
      response.getEventsList().forEach(event -> positions.add(event.getPosition()));
    }
    assertThat(lookedAt).containsExactly(6L, 11L, 13L);
    assertThat(positions).containsExactly(1L, 13L);
  }

  @Test
  void catchUpSendsCheckpointsWhileSkippingEvents() throws Exception {
    commit("a", "U", "U", "U", "U", "U", "U", "U", "U", "U", "U", "U", "T");
    Filter filter = allBut(Filter.getDefaultInstance(), "U");
    PacedSink<SubscribeResponse> sink = PacedSink.eager();
    // Behind the window of recent events, so that it catches up from the store.
    reopen(options ->
        options
            .batchEvents(256)
            .windowEvents(4)
            .checkpointPositions(5)
            .checkpointInterval(Duration.ofHours(1)));

    reads.subscribe(SubscribeRequest.newBuilder().setFilter(filter).build(), sink, soon());

    assertThat(sink.next().getCheckpoint().getPosition()).isEqualTo(5);
    assertThat(sink.next().getCheckpoint().getPosition()).isEqualTo(10);
    assertThat(positions(sink.next())).containsExactly(12L);
    assertThat(sink.next().getCaughtUp().getPosition()).isEqualTo(12);
    commit("a", "U", "T");
    assertThat(positions(sink.next())).containsExactly(14L);
  }

  /** Yielding lets other reads run, and lets the node notice a cancelled call. */
  @Test
  void longScanWithoutMatchesYieldsAndReportsProgress() throws Exception {
    int events = 30_000;
    for (int i = 0; i < events; i += 3_000) {
      Append.Builder append = Append.newBuilder();
      for (int j = 0; j < 3_000; j++) {
        append.addEvents(event("s", "T").toBuilder().addTags("half:" + j % 2));
      }
      commit(append.build());
    }
    Filter both =
        Filter.newBuilder()
            .addAnyOf(FilterItem.newBuilder().addTags("half:0").addTags("half:1"))
            .build();
    PacedSink<ReadResponse> sink = PacedSink.eager();

    reads.read(ReadRequest.newBuilder().setFilter(both).build(), sink, soon());

    assertThat(sink.end()).isEqualTo(Error.getDefaultInstance());
    List<Long> lookedAt = new ArrayList<>();
    while (sink.waiting() > 0) {
      ReadResponse response = sink.next();
      assertThat(response.getEventsList()).isEmpty();
      lookedAt.add(response.getLookedAt());
    }
    assertThat(lookedAt).isNotEmpty().isSorted().allMatch(position -> position < events);
    PacedSink<SubscribeResponse> followed =
        subscribe(SubscribeRequest.newBuilder().setFilter(both));
    assertThat(followed.next().getCheckpoint().getPosition()).isBetween(1_000L, events - 1L);
  }

  @Test
  void invalidReadIsRejected() throws Exception {
    assertThat(readError(all().setFromVersion(1)).getField()).isEqualTo("from_version");
    assertThat(readError(all().setFromPosition(-1)).getMessage())
        .contains("18446744073709551615")
        .contains("9223372036854775807");
    assertThat(readError(all().setLimit(-1)).getField()).isEqualTo("limit");
    assertThat(readError(all().setSource("")).getField()).isEqualTo("source");
    assertThat(readError(all().setFilter(Filter.getDefaultInstance())).getCode())
        .isEqualTo(ErrorCode.ERROR_CODE_INVALID_ARGUMENT);
  }

  @Test
  void readRespectsFlowControl() throws Exception {
    reopen(options -> options.batchEvents(2).windowEvents(100).checkpointPositions(100));
    commit("a", "T", "T", "T", "T", "T");
    PacedSink<ReadResponse> sink = PacedSink.paced();
    reads.read(all().build(), sink, soon());
    sink.take(1);
    assertThat(sink.next().getEventsCount()).isEqualTo(2);
    sink.take(1);
    assertThat(sink.next().getEventsCount()).isEqualTo(2);
    // This event is past the head at which the read started.
    commit("a", "T");
    assertThat(sink.isEnded()).isFalse();
    sink.take(5);
    ReadResponse last = sink.next();
    assertThat(last.getEventsCount()).isEqualTo(1);
    assertThat(last.getHead()).isEqualTo(5);
    sink.end();
    Eventually.holds("its end", () -> reads.openStreams() == 0);
  }

  @Test
  void readResumesAfterIdleCursorIsClosed() throws Exception {
    reopen(options -> options.batchEvents(2).windowEvents(100).checkpointPositions(100));
    commit("a", "T", "T", "T", "T", "T");
    PacedSink<ReadResponse> forward = PacedSink.paced();
    PacedSink<ReadResponse> backward = PacedSink.paced();
    reads.read(all().setSource("a").build(), forward, soon());
    reads.read(all().setSource("a").setBackward(true).build(), backward, soon());
    List<Long> ahead = new ArrayList<>();
    List<Long> back = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      forward.take(1);
      forward.next().getEventsList().forEach(event -> ahead.add(event.getPosition()));
      backward.take(1);
      backward.next().getEventsList().forEach(event -> back.add(event.getPosition()));
      reads.restIdleStreams(0);
      Eventually.holds("the cursors' end", () -> reads.openCursors() == 0);
      // Neither read includes this event.
      commit("a", "T");
    }
    assertThat(ahead).containsExactly(1L, 2L, 3L, 4L, 5L);
    assertThat(back).containsExactly(5L, 4L, 3L, 2L, 1L);
    assertThat(forward.end()).isEqualTo(Error.getDefaultInstance());
    assertThat(backward.end()).isEqualTo(Error.getDefaultInstance());
  }

  @Test
  void subscriptionResumesAfterIdleCursorIsClosed() throws Exception {
    reopen(options -> options.batchEvents(2).windowEvents(2).checkpointPositions(100));
    commit("a", "T", "T", "T", "T", "T");
    PacedSink<SubscribeResponse> sink = PacedSink.paced();
    reads.subscribe(SubscribeRequest.newBuilder().setSource("a").build(), sink, soon());
    List<Long> positions = new ArrayList<>();
    while (positions.size() < 5) {
      sink.take(1);
      positions.addAll(positions(sink.next()));
      reads.restIdleStreams(0);
      Eventually.holds("the cursor's end", () -> reads.openCursors() == 0);
    }
    assertThat(positions).containsExactly(1L, 2L, 3L, 4L, 5L);
  }

  @Test
  void streamLimitIsEnforcedAndCancellationFreesSlot() throws Exception {
    reopen(options -> options.maxStreams(1));
    PacedSink<ReadResponse> first = PacedSink.paced();
    reads.read(all().build(), first, soon());
    Error refused = readError(all());
    assertThat(refused.getCode()).isEqualTo(ErrorCode.ERROR_CODE_OVERLOADED);
    assertThat(refused.hasRetryAfter()).isTrue();
    first.cancel();
    Eventually.holds("its end", () -> reads.openStreams() == 0);
    assertThat(read(all())).isEmpty();
    assertThat(first.isEnded()).isFalse();
  }

  @Test
  void cancellingStreamBeforeItStartsLogsNoError() {
    try (LogCapture log = LogCapture.ofAllThreads()) {
      PacedSink<ReadResponse> waiting = PacedSink.paced();
      reads.read(all().setConsistency(LOCAL.toBuilder().setAtLeast(9)).build(), waiting, soon());
      waiting.cancel();
      Eventually.holds("its end", () -> reads.openStreams() == 0);
      reads.close(); // Wait for all logging.
      assertThat(log.lines(Errors.class)).isEmpty();
    }
  }

  // ---- subscriptions

  @Test
  void subscriptionReplaysHistorySignalsCaughtUpAndGoesLive() throws Exception {
    commit("a", "T", "T");
    PacedSink<SubscribeResponse> sink = subscribe(SubscribeRequest.newBuilder());
    assertThat(positions(sink.next())).containsExactly(1L, 2L);
    assertThat(sink.next().getCaughtUp().getPosition()).isEqualTo(2);
    commit("a", "T");
    SubscribeResponse followed = sink.next();
    assertThat(positions(followed)).containsExactly(3L);
    assertThat(followed.getLogIdentity()).isEqualTo(LocalReplicator.LOG_IDENTITY);
    commit(Append.newBuilder().addEvents(event("a", "T")).addEvents(event("b", "T")).build());
    assertThat(positions(sink.next())).containsExactly(4L, 5L);
    sink.cancel();
    Eventually.holds("its end", () -> reads.openStreams() == 0);
  }

  @Test
  void catchUpBatchHasAtMost1024Events() throws Exception {
    reopen(options -> options.windowEvents(1));
    for (int i = 0; i < 11; i++) {
      commit(Append.newBuilder().addAllEvents(Collections.nCopies(100, event("a", "T"))).build());
    }
    PacedSink<SubscribeResponse> sink = subscribe(SubscribeRequest.newBuilder());

    assertThat(positions(sink.next())).hasSize(1_024);
    assertThat(positions(sink.next())).hasSize(76);
  }

  @Test
  void subscriptionBatchEndsOnceItExceeds128KiB() throws Exception {
    NewEvent large =
        event("a", "T").toBuilder().setData(ByteString.copyFrom(new byte[10 << 10])).build();
    commit(Append.newBuilder().addAllEvents(Collections.nCopies(20, large)).build());
    PacedSink<SubscribeResponse> sink = subscribe(SubscribeRequest.newBuilder());

    assertThat(positions(sink.next())).hasSize(13);
    assertThat(positions(sink.next())).hasSize(7);
  }

  @Test
  void subscriptionToEmptyLogIsCaughtUpImmediately() throws Exception {
    PacedSink<SubscribeResponse> sink = subscribe(SubscribeRequest.newBuilder());
    assertThat(sink.next().getCaughtUp().getPosition()).isZero();
    commit("a", "T");
    assertThat(positions(sink.next())).containsExactly(1L);
  }

  @Test
  void subscriptionStartsAfterPositionVersionOrHead() throws Exception {
    commit("a", "T");
    commit("b", "T");
    commit("a", "T", "T");
    assertThat(positions(subscribe(SubscribeRequest.newBuilder().setAfterPosition(2)).next()))
        .containsExactly(3L, 4L);
    assertThat(
            subscribe(SubscribeRequest.newBuilder().setAfterPosition(4))
                .next()
                .getCaughtUp()
                .getPosition())
        .isEqualTo(4);
    assertThat(
            positions(
                subscribe(SubscribeRequest.newBuilder().setSource("a").setAfterVersion(1)).next()))
        .containsExactly(3L, 4L);
    assertThat(
            positions(
                subscribe(SubscribeRequest.newBuilder().setSource("a").setAfterVersion(0)).next()))
        .containsExactly(1L, 3L, 4L);
    assertThat(
            positions(
                subscribe(SubscribeRequest.newBuilder().setSource("a").setAfterPosition(1)).next()))
        .containsExactly(3L, 4L);
    PacedSink<SubscribeResponse> fromNow =
        subscribe(SubscribeRequest.newBuilder().setAfterHead(true));
    assertThat(fromNow.next().getCaughtUp().getPosition()).isEqualTo(4);
    commit("a", "T");
    assertThat(positions(fromNow.next())).containsExactly(5L);
  }

  @Test
  void startBeyondLocalHeadIsRejectedOnlyAfterReadBarrier() throws Exception {
    raft.hold();
    CompletableFuture<?> pendingCommit = raft.replicate(TestCluster.command(append("a", "T")));
    // Simulates an entry that the leader has acknowledged and this node has not applied.
    PacedSink<SubscribeResponse> sink =
        subscribe(SubscribeRequest.newBuilder().setAfterPosition(1));
    PacedSink<SubscribeResponse> beyond =
        subscribe(SubscribeRequest.newBuilder().setAfterPosition(2));
    assertThat(beyond.isEnded()).isFalse();
    raft.release();
    pendingCommit.join();
    assertThat(sink.next().getCaughtUp().getPosition()).isEqualTo(1);
    Error error = beyond.end();
    assertThat(error.getCode()).isEqualTo(ErrorCode.ERROR_CODE_OUT_OF_RANGE);
    assertThat(error.getField()).isEqualTo("after_position");
    Error version =
        subscribe(SubscribeRequest.newBuilder().setSource("a").setAfterVersion(2)).end();
    assertThat(version.getField()).isEqualTo("after_version");
    assertThat(subscribe(SubscribeRequest.newBuilder().setAfterVersion(1)).end().getCode())
        .isEqualTo(ErrorCode.ERROR_CODE_INVALID_ARGUMENT);
    assertThat(subscribe(SubscribeRequest.newBuilder().setAfterHead(false)).end().getField())
        .isEqualTo("after_head");
  }

  @Test
  void liveSubscriptionSendsCheckpointAfterManySkippedEvents() throws Exception {
    // Trigger checkpoints by skipped positions only, never by time.
    reopen(options ->
        options
            .batchEvents(256)
            .windowEvents(4_096)
            .checkpointPositions(5)
            .checkpointInterval(Duration.ofHours(1)));
    commit("a", "T", "U", "U", "U", "U", "U", "U");
    PacedSink<SubscribeResponse> sink =
        subscribe(SubscribeRequest.newBuilder().setFilter(ofType("T")));
    assertThat(positions(sink.next())).containsExactly(1L);
    assertThat(sink.next().getCaughtUp().getPosition()).isEqualTo(7);
    commit("a", "U", "U", "U", "U");
    commit("a", "U");
    assertThat(sink.next().getCheckpoint().getPosition()).isEqualTo(12);
    commit("a", "U", "T");
    assertThat(positions(sink.next())).containsExactly(14L);
  }

  @Test
  void idleSubscriptionSendsCheckpointForTrailingSkippedEvents() throws Exception {
    reopen(options -> options.checkpointInterval(Duration.ofMillis(300)));
    PacedSink<SubscribeResponse> sink =
        subscribe(SubscribeRequest.newBuilder().setFilter(ofType("T")));
    assertThat(sink.next().getCaughtUp().getPosition()).isZero();
    commit("a", "T", "U", "U");
    assertThat(positions(sink.next())).containsExactly(1L);
    SubscribeResponse last = sink.next();
    while (last.getCheckpoint().getPosition() == 2) { // The two events were scanned separately.
      last = sink.next();
    }
    assertThat(last.getCheckpoint().getPosition()).isEqualTo(3);
  }

  @Test
  void laggingSubscriberGetsAllEventsAndAnotherCaughtUp() throws Exception {
    reopen(options -> options.batchEvents(3).windowEvents(4).checkpointPositions(100));
    PacedSink<SubscribeResponse> sink = PacedSink.paced();
    reads.subscribe(SubscribeRequest.getDefaultInstance(), sink, soon());
    sink.take(1);
    assertThat(sink.next().getCaughtUp().getPosition()).isZero();
    for (int i = 0; i < 20; i++) {
      commit("a", "T");
    }
    List<Long> positions = new ArrayList<>();
    boolean caughtUp = false;
    while (!caughtUp) {
      sink.take(1);
      SubscribeResponse response = sink.next();
      positions.addAll(positions(response));
      caughtUp = response.hasCaughtUp();
    }
    assertThat(positions).hasSize(20).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void subscribersGetEveryMatchingEventOnceAtAnyPace() throws Exception {
    reopen(options -> options.batchEvents(4).windowEvents(16).checkpointPositions(50));
    Random random = new Random(7);
    List<PacedSink<SubscribeResponse>> sinks = new ArrayList<>();
    List<SubscribeRequest> requests =
        List.of(
            SubscribeRequest.getDefaultInstance(),
            SubscribeRequest.newBuilder().setSource("s1").build(),
            SubscribeRequest.newBuilder().setFilter(ofType("T3")).build());
    for (SubscribeRequest request : requests) {
      for (int i = 0; i < 3; i++) {
        PacedSink<SubscribeResponse> sink = PacedSink.paced();
        reads.subscribe(request, sink, soon());
        sinks.add(sink);
      }
    }
    int events = 2_000;
    Thread writer =
        new Thread(() -> {
          for (int i = 0; i < events; i++) {
            commit("s" + i % 5, "T" + i % 10);
          }
        });
    writer.start();
    List<List<Long>> seen = new ArrayList<>();
    sinks.forEach(sink -> seen.add(new ArrayList<>()));
    boolean done = false;
    while (!done) {
      int i = random.nextInt(sinks.size());
      sinks.get(i).take(1 + random.nextInt(3));
      done = true;
      for (int s = 0; s < sinks.size(); s++) {
        while (sinks.get(s).waiting() > 0) {
          seen.get(s).addAll(positions(sinks.get(s).next()));
        }
        int expected = s < 3 ? events : s < 6 ? events / 5 : events / 10;
        done &= seen.get(s).size() >= expected;
      }
    }
    writer.join();
    for (int s = 0; s < sinks.size(); s++) {
      List<Long> expected = new ArrayList<>();
      for (long i = 0; i < events; i++) {
        if (s < 3 || (s < 6 && i % 5 == 1) || (s >= 6 && i % 10 == 3)) {
          expected.add(i + 1);
        }
      }
      assertThat(seen.get(s)).isEqualTo(expected);
    }
  }

  @Test
  void shutdownFailsStreamsWithUnavailable() throws Exception {
    PacedSink<SubscribeResponse> sink = subscribe(SubscribeRequest.newBuilder());
    sink.next();
    PacedSink<SubscribeResponse> slow = PacedSink.paced();
    reads.subscribe(SubscribeRequest.getDefaultInstance(), slow, soon());
    reads.close();
    assertThat(sink.end().getCode()).isEqualTo(ErrorCode.ERROR_CODE_UNAVAILABLE);
    assertThat(slow.end().getCode()).isEqualTo(ErrorCode.ERROR_CODE_UNAVAILABLE);
    assertThat(readError(all()).getCode()).isEqualTo(ErrorCode.ERROR_CODE_UNAVAILABLE);
  }

  /** The busy worker cannot schedule another task to end the stream. */
  @Test
  void shutdownFailsStreamHeldByBusyWorker() throws Exception {
    CountDownLatch workerBlocked = new CountDownLatch(1);
    CompletableFuture<Void> resume = new CompletableFuture<>();
    PacedSink<SubscribeResponse> sink = PacedSink.paced();
    sink.whenAskedWhetherReady(() -> {
      workerBlocked.countDown();
      resume.join();
    });
    reads.subscribe(SubscribeRequest.getDefaultInstance(), sink, soon());
    workerBlocked.await();

    Thread closer = new Thread(reads::close);
    closer.start();
    while (closer.isAlive() && closer.getState() != Thread.State.TIMED_WAITING) {
      Thread.onSpinWait(); // Until close() awaits the workers' termination.
    }
    assertThat(sink.isEnded()).isFalse();
    resume.complete(null);

    assertThat(sink.end().getCode()).isEqualTo(ErrorCode.ERROR_CODE_UNAVAILABLE);
    closer.join();
  }

  /** With all workers blocked, the closing thread runs the queued tasks. */
  @Test
  void shutdownFailsStreamWaitingForWorker() throws Exception {
    reopen(options -> options.workers(1));
    CountDownLatch workerBlocked = new CountDownLatch(1);
    CompletableFuture<Void> resume = new CompletableFuture<>();
    PacedSink<SubscribeResponse> stuck = PacedSink.paced();
    stuck.whenAskedWhetherReady(() -> {
      workerBlocked.countDown();
      resume.join();
    });
    reads.subscribe(SubscribeRequest.getDefaultInstance(), stuck, soon());
    workerBlocked.await();
    PacedSink<SubscribeResponse> waiting = PacedSink.paced();
    reads.subscribe(SubscribeRequest.getDefaultInstance(), waiting, soon());

    reads.close();

    assertThat(waiting.end().getCode()).isEqualTo(ErrorCode.ERROR_CODE_UNAVAILABLE);
    assertThat(stuck.isEnded()).isFalse();
    resume.complete(null);
    assertThat(stuck.end().getCode()).isEqualTo(ErrorCode.ERROR_CODE_UNAVAILABLE);
  }
}
