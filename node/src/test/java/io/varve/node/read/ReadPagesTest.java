package io.varve.node.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.TextFormat;
import io.varve.node.LocalNode;
import io.varve.node.Requests;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.CreateIndexRequest;
import io.varve.proto.v1.DropIndexRequest;
import io.varve.proto.v1.IndexServiceGrpc;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.validation.AppendLimits;
import io.varve.statemachine.validation.AppendValidator;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReadPagesTest {
  @ParameterizedTest
  @ValueSource(strings = {"any_of {FIELD}", "prefixed {source_prefixes: 's' of {any_of {FIELD}}}"})
  void readFailsIfIndexIsRecreatedBetweenPages(String filter, @TempDir Path directory)
      throws Exception {
    try (LocalNode node = new LocalNode(directory)) {
      node.raft.activate();
      var indexes = IndexServiceGrpc.newBlockingStub(node.channel());
      var create =
          TextFormat.parse("definition {name: 'i' fields {id: true}}", CreateIndexRequest.class);
      NewEvent event = Requests.event("s", "T").toBuilder().setId("v").build();
      var _ =
          node.stub()
              .append(
                  Requests.request(
                      Append.newBuilder().addAllEvents(Collections.nCopies(1_000, event)).build()));
      assertThat(indexes.createIndex(create).getCreated()).isTrue();
      ReadRequest read =
          TextFormat.parse(
              "filter {with_fields {"
                  + filter.replace("FIELD", "fields {index: 'i' value: 'v'}")
                  + "}}",
              ReadRequest.class);
      LogReader reader = node.raft.reader();
      ReadPages pages =
          new ReadPages(
              ReadRange.of(read, new Selections(new AppendValidator(AppendLimits.defaults()))),
              new ServedLog("", 0, reader, reader::logIdentity, null, null, null, null),
              new HistoryCache(1 << 20, DiskHistories.none(), () -> 0),
              ReadLimits.defaults());
      assertThat(next(pages)).isPresent();
      assertThat(next(pages)).isPresent();

      assertThat(indexes.dropIndex(DropIndexRequest.newBuilder().setName("i").build()).getDropped())
          .isTrue();
      assertThat(indexes.createIndex(create).getCreated()).isTrue();

      assertThatThrownBy(() -> next(pages)).hasMessageContaining("was replaced");
    }
  }

  /** Reads as for a slow client, whose cursor is closed between pages. */
  private static Optional<ReadResponse> next(ReadPages pages) {
    try (CursorSlot slot = new CursorSlot()) {
      return pages.next(slot);
    }
  }
}
