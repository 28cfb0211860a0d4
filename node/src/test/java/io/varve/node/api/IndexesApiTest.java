package io.varve.node.api;

import static io.varve.node.Requests.errorOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.varve.node.LocalNode;
import io.varve.node.Requests;
import io.varve.node.indexes.IndexJob;
import io.varve.node.leader.LeaderContext;
import io.varve.node.scheduling.Time;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.AppendResponse;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.CreateIndexRequest;
import io.varve.proto.v1.CreateIndexResponse;
import io.varve.proto.v1.CreateLogsRequest;
import io.varve.proto.v1.DropIndexRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.IndexDefinition;
import io.varve.proto.v1.IndexServiceGrpc;
import io.varve.proto.v1.IndexState;
import io.varve.proto.v1.IndexStatus;
import io.varve.proto.v1.ListIndexesRequest;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.sources.FieldFilters;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IndexesApiTest {
  private static final String LOG = "shop";

  @TempDir private Path directory;
  private LocalNode node;
  private IndexServiceGrpc.IndexServiceBlockingStub indexes;

  @BeforeEach
  void start() {
    node = new LocalNode(directory);
    indexes = IndexServiceGrpc.newBlockingStub(node.channel());
    assertRefused(() -> create("c", "/a"), "format level 7");
    node.raft.activate();
    var _ =
        ClusterServiceGrpc.newBlockingStub(node.channel())
            .createLogs(CreateLogsRequest.newBuilder().addNames(LOG).build());
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void indexQueriesAreRejectedUntilBuildCompletes() {
    append(List.of("{\"a\":7}", "not JSON"));
    for (int i = 0; i < 10; i++) {
      append(Collections.nCopies(4_000, "{}"));
    }
    assertRefused(() -> read("7"), "no index \"c\"");
    assertThat(create("c", "/a").getStatus().getState()).isEqualTo(IndexState.INDEX_STATE_BUILDING);
    append(List.of("{\"a\":[\"7\",8]}"));
    assertRefused(() -> read("7"), "still building");
    assertRefused(() -> check("7", 0), "still building");

    IndexJob job =
        new IndexJob(
            new LeaderContext(node.raft, node.raft.logs(), InstantSource.system()),
            Time.SYSTEM,
            node.metrics);
    try (job) {
      await()
          .atMost(1, TimeUnit.MINUTES)
          .until(() -> list().get(0).getState() == IndexState.INDEX_STATE_READY);
      assertThat(read("7")).containsExactly(1L, 40_003L);
      assertThat(check("7", 0).hasConflict()).isTrue();
      assertThat(check("9", 0).hasAppended()).isTrue();
      assertThat(list().get(0).getIndexedEvents()).isEqualTo(2);
      assertThat(list().get(0).getUnindexablePositionsList()).containsExactly(2L);

      assertThat(drop()).isTrue();
      assertThat(drop()).isFalse();
      await().atMost(1, TimeUnit.MINUTES).until(() -> list().isEmpty());
    }
  }

  @Test
  void recreatingIndexInvalidatesCachedReadsAndOldScopes() {
    append(List.of("{\"a\":7}", "{\"b\":7}"));
    assertThat(create("c", "/a").getCreated()).isTrue();
    assertThat(create("c", "/a").getCreated()).isFalse();
    assertRefused(() -> create("c", "/b"), "another definition");
    assertThat(read("7")).containsExactly(1L);

    drop();
    create("c", "/b");

    assertThat(read("7")).as("not the cached history").containsExactly(2L);
    assertThat(check("7", 2).getConflict().getFailed(0).getNewest().getType())
        .isEqualTo("_varve/IndexDropped");
    assertThat(check("7", 3).hasAppended()).isTrue();
    assertThat(check("8", 0).hasAppended()).isTrue();
    drop();
    assertRefused(() -> read("7"), "no index");
  }

  @Test
  void definitionComparisonIgnoresTypeGrouping() {
    CreateIndexRequest.Builder request = CreateIndexRequest.newBuilder().setLog(LOG);
    IndexDefinition.Builder index = request.getDefinitionBuilder().setName("c");
    index.addFieldsBuilder().setData("/a").addTypes("B").addTypes("A");
    assertThat(indexes.createIndex(request.build()).getCreated()).isTrue();
    index.clearFields().addFieldsBuilder().setData("/a").addTypes("A");
    assertRefused(() -> indexes.createIndex(request.build()), "types: \"B\"");
    index.addFieldsBuilder().setData("/a").addTypes("B");
    assertThat(indexes.createIndex(request.build()).getCreated()).isFalse();
  }

  @Test
  void logHasAtMostSixteenIndexes() {
    for (int i = 0; i < 16; i++) {
      create("c" + i, "/a");
    }
    assertRefused(() -> create("c", "/a"), "at most 16");
    assertThat(create("c0", "/a").getCreated()).isFalse();
  }

  @Test
  void fieldFiltersRequireWrapperAndAreRejectedInSubscriptions() {
    create("c", "/a");
    Filter bare = filter("7").getWithFields();
    assertThat(errorOf(() -> read(bare)).getMessage()).contains("must be sent in with_fields");
    assertThat(
            errorOf(() -> send(Append.newBuilder().addConditions(Requests.scope(bare, 0))))
                .getMessage())
        .contains("must be sent in with_fields");
    assertThat(errorOf(() -> read("")).getField()).isEqualTo("filter.any_of[0].fields[0].value");
    assertThat(
            errorOf(() ->
                    node.stub()
                        .subscribe(
                            SubscribeRequest.newBuilder()
                                .setLog(LOG)
                                .setFilter(filter("7"))
                                .build())
                        .next())
                .getMessage())
        .contains("only reads and conditions");
  }

  private static void assertRefused(Runnable call, String message) {
    Error error = errorOf(call);
    assertThat(error.getMessage()).contains(message);
    assertThat(error.getCode()).isEqualTo(ErrorCode.ERROR_CODE_FAILED_PRECONDITION);
  }

  private CreateIndexResponse create(String name, String pointer) {
    CreateIndexRequest.Builder request = CreateIndexRequest.newBuilder().setLog(LOG);
    request.getDefinitionBuilder().setName(name).addFieldsBuilder().setData(pointer);
    return indexes.createIndex(request.build());
  }

  private boolean drop() {
    return indexes
        .dropIndex(DropIndexRequest.newBuilder().setLog(LOG).setName("c").build())
        .getDropped();
  }

  private List<IndexStatus> list() {
    return indexes
        .listIndexes(ListIndexesRequest.newBuilder().setLog(LOG).build())
        .getIndexesList();
  }

  private void append(List<String> payloads) {
    Append.Builder append = Append.newBuilder();
    payloads.forEach(json ->
        append.addEvents(
            Requests.event("s", "T").toBuilder().setData(ByteString.copyFromUtf8(json))));
    send(append);
  }

  private AppendResponse check(String value, long after) {
    return send(Append.newBuilder().addConditions(Requests.scope(filter(value), after)));
  }

  private AppendResponse send(Append.Builder append) {
    return node.stub().append(AppendRequest.newBuilder().setLog(LOG).setAppend(append).build());
  }

  private List<Long> read(String value) {
    return read(filter(value));
  }

  private List<Long> read(Filter filter) {
    List<Long> positions = new ArrayList<>();
    node.stub()
        .read(ReadRequest.newBuilder().setLog(LOG).setFilter(filter).build())
        .forEachRemaining(
            page -> page.getEventsList().forEach(event -> positions.add(event.getPosition())));
    return positions;
  }

  private static Filter filter(String value) {
    Filter.Builder filter = Filter.newBuilder();
    filter.addAnyOfBuilder().addFieldsBuilder().setIndex("c").setValue(value);
    return FieldFilters.wrap(filter.build());
  }
}
