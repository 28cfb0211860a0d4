package io.varve.node.api;

import static io.varve.node.Requests.append;
import static io.varve.node.Requests.request;
import static io.varve.node.Requests.streamed;
import static io.varve.node.Requests.version;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.varve.node.LocalNode;
import io.varve.node.Requests;
import io.varve.node.Stream;
import io.varve.proto.features.Capability;
import io.varve.proto.features.Feature;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendStreamRequest;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.ReadBatchRequest;
import io.varve.proto.v1.ReadBatchResponse;
import io.varve.proto.v1.SmallAnswer;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Batched appends and reads get the same results as individual ones. */
@Tag("integration")
class BatchesApiTest {
  @TempDir private Path directory;
  private LocalNode node;
  private final Stream<AppendStreamRequest, AppendStreamResponse> answers = new Stream<>();

  @BeforeEach
  void start() {
    node = new LocalNode(directory);
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private StreamObserver<AppendStreamRequest> framed() {
    return node.async()
        .withInterceptors(
            MetadataUtils.newAttachHeadersInterceptor(Feature.announceAll(new Metadata())))
        .appendStream(answers);
  }

  private static AppendStreamRequest frame(List<Append> appends) {
    AppendStreamRequest.Builder frame = streamed(appends.get(0)).toBuilder();
    appends.stream().skip(1).forEach(append -> frame.addFurtherBuilder().setAppend(append));
    return frame.build();
  }

  private List<AppendStreamResponse> answers(int count) throws InterruptedException {
    List<AppendStreamResponse> all = new ArrayList<>();
    while (all.size() < count) {
      AppendStreamResponse message = answers.next();
      all.add(message);
      all.addAll(message.getFurtherList());
    }
    return all;
  }

  @Test
  void eachAppendOfAFrameHasItsOwnOutcome() throws Exception {
    Append first = append("a", "T").toBuilder().addConditions(version("a", 0)).build();
    framed().onNext(frame(List.of(first, append("", "T"), first, append("b", "T"))));

    List<AppendStreamResponse> all = answers(4);
    assertThat(all.get(0).getAppended().getFirstPosition()).isEqualTo(1);
    assertThat(all.get(1).getError().getField()).isEqualTo("append.events[0].source");
    assertThat(all.get(2).getConflict().getFailed(0).getFoundVersion()).isEqualTo(1);
    assertThat(all.get(3).getAppended().getFirstPosition()).isEqualTo(2);
  }

  @Test
  void framesBeyondTheWindowWaitAndKeepTheirOrder() throws Exception {
    node.raft.hold();
    StreamObserver<AppendStreamRequest> requests = framed();
    for (int i = 0; i < 40; i++) {
      requests.onNext(frame(Collections.nCopies(256, append("a", "T"))));
    }
    Eventually.holds("a full window", () -> node.router.held() >= 16 * 256);
    int held = node.router.held();
    node.raft.release();

    assertThat(held).isLessThanOrEqualTo(1_024 + 16 * 256);
    assertThat(
            answers(40 * 256).stream()
                .map(answer -> answer.getAppended().getFirstPosition())
                .toList())
        .isEqualTo(LongStream.rangeClosed(1, 40 * 256).boxed().toList());
  }

  @Test
  void oversizedFrameEndsStreamAfterEarlierAppendsComplete() throws Exception {
    StreamObserver<AppendStreamRequest> requests = framed();
    requests.onNext(streamed(append("a", "T")));
    requests.onNext(frame(Collections.nCopies(257, append("a", "T"))));
    requests.onNext(streamed(append("a", "T")));

    assertThat(answers.next().hasAppended()).isTrue();
    assertThat(answers.end().getDescription())
        .contains("further has 256 appends; the limit is 255");
    assertThat(node.raft.reader().head()).isEqualTo(1);
  }

  private static ReadBatchRequest batch(String... reads) throws IOException {
    return TextFormat.parse(
        "reads {" + String.join("} reads {", reads) + "}", ReadBatchRequest.class);
  }

  private void fill(int events) {
    node.stub()
        .append(
            request(
                Append.newBuilder()
                    .addAllEvents(Collections.nCopies(events, Requests.event("a", "T")))
                    .build()));
  }

  @Test
  void batchedReadsMatchIndividualReads() throws IOException {
    fill(300);
    ReadBatchRequest batch =
        batch(
            "source {source: 'a'}",
            "source {source: 'none'}",
            "events {from_position: 7 limit: 1}",
            "events {limit: 256}",
            "events {from_position: 301}",
            "events {source: 'a' backward: true limit: 3}",
            "events {source: 'a' from_version: 290 consistency {at_least: 300}}");

    List<SmallAnswer> alone =
        batch.getReadsList().stream()
            .map(read ->
                read.hasSource()
                    ? SmallAnswer.newBuilder()
                        .setSource(node.stub().getSource(read.getSource()))
                        .build()
                    : SmallAnswer.newBuilder()
                        .setEvents(node.stub().read(read.getEvents()).next())
                        .build())
            .toList();

    assertThat(node.stub().readBatch(batch).getAnswersList()).isEqualTo(alone);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "events {limit: 257}",
        "events {filter {any_of {types: 'T'}}}",
        "events {limit: 1 consistency {at_least: 301}}",
        "events {limit: 1 log: 'other'}",
        "events {from_version: 299}",
        "source {}",
        "source {source: 'a' log_identity: 'another identity'}"
      })
  void unbatchableReadGetsEmptyResult(String read) throws IOException {
    fill(300);
    ReadBatchResponse response = node.stub().readBatch(batch(read, "source {source: 'a'}"));

    assertThat(response.getAnswers(0)).isEqualTo(SmallAnswer.getDefaultInstance());
    assertThat(response.getAnswers(1).getSource().getVersion()).isEqualTo(300);
  }

  @Test
  void longReadReturnsFirstPageOnRequest() throws IOException {
    fill(300);

    ReadBatchResponse response =
        node.stub()
            .readBatch(
                batch(
                    "first_page: true events {source: 'a'}",
                    "first_page: true events {from_position: 291 filter {any_of {types: 'T'}}}"));

    assertThat(response.getAnswersList())
        .map(answer -> answer.getEvents().getEventsCount() + " " + answer.getMore())
        .containsExactly("256 true", "10 false");
  }

  @Test
  void batchAnswersALimitedNumberOfFilters() throws IOException {
    String[] reads = new String[40];
    Arrays.fill(reads, "events {filter {any_of {types: 'T'}}}");

    assertThat(node.stub().readBatch(batch(reads)).getAnswersList())
        .filteredOn(SmallAnswer::hasEvents)
        .hasSize(32);
  }

  @Test
  void oneLinearizableReadMakesABatchNeedAMajority() throws IOException {
    node.raft.setMajority(false);
    String local = "source {source: 'a' consistency {local: true}}";
    assertThat(node.stub().readBatch(batch(local)).getAnswers(0).hasSource()).isTrue();

    ReadBatchRequest mixed = batch(local, "source {source: 'a'}");
    assertThatThrownBy(
            () -> node.stub().withDeadlineAfter(300, TimeUnit.MILLISECONDS).readBatch(mixed))
        .hasMessageMatching("(UNAVAILABLE|DEADLINE_EXCEEDED).*");
  }

  @Test
  void eachAppendOfAFrameMayNameItsLogAndIdentity() throws Exception {
    node.raft.activate();
    Command.Builder create = Command.newBuilder().setFormat(Capability.NEWEST_LEVEL);
    create.getCreateLogsBuilder().addNames("a").addNames("b");
    node.raft.replicate(create.build()).join();
    ByteString ofA =
        node.raft.logs().reader(node.raft.logs().find("a").orElseThrow()).logIdentity();
    AppendStreamRequest.Builder frame =
        frame(Collections.nCopies(5, append("s", "T"))).toBuilder().setLog("a").setLogIdentity(ofA);
    frame.getFurtherBuilder(0).setLog("b");
    frame.getFurtherBuilder(1).setLog("b").setLogIdentity(ofA);
    frame.getFurtherBuilder(2).setLog("missing");

    framed().onNext(frame.build());

    List<AppendStreamResponse> all = answers(5);
    assertThat(all)
        .extracting(answer -> answer.getAppended().getFirstPosition())
        .containsExactly(1L, 1L, 0L, 0L, 2L);
    assertThat(all.get(1).getLogIdentity()).hasSize(16).isNotEqualTo(ofA);
    assertThat(all.get(2).getError().getCode())
        .isEqualTo(ErrorCode.ERROR_CODE_LOG_IDENTITY_MISMATCH);
    assertThat(all.get(3).getError().getCode()).isEqualTo(ErrorCode.ERROR_CODE_LOG_NOT_FOUND);
    assertThat(all.get(4).getLogIdentity()).isEqualTo(ofA);
  }
}
