package io.varve.node.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.varve.node.rpc.RpcTableTest;
import io.varve.proto.v1.ReadRequest;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the rights that each request needs. */
class TokenPermissionsTest {
  /** Requests are in the text form of Protocol Buffers; a refusal is named by its field, or "-". */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          append | a/ | Append | append {events {source: "a/1"}} |
          append | a/ | AppendStream | append {events {source: "a/1"} events {source: "ab/1"}} | append.events[1].source
          append | a/ | Append | append {conditions {expected_version {source: "b"}}} | append.conditions[0]
          append | a/ | Append | append {conditions {expected_version {source: "_varve/indexes"}}} |
          append | a/ | Append | append {conditions {expected_version {source: "_varve/access"}}} | append.conditions[0]
          read | a/ | Read | source: "_varve/indexes" | source
          append | a/ | Append | append {conditions {concurrency_scope {filter {any_of {source: "a/1"}}}}} |
          append | a/ | Append | append {conditions {concurrency_scope {filter {any_of {tags: "t"}}}}} | append.conditions[0]
          append | | Append | append {conditions {concurrency_scope {filter {any_of {tags: "t"}}}}} |
          append | | Append | append {origin {}} | append.origin
          append | a/ | Append | append {reaction {source: "a/1"}} |
          append | a/ | Append | append {reaction {source: "b"}} | append.reaction.source
          append | | Append | append {reaction {source: "b"}} |
          append | _ | Append | append {events {source: "_varve/access"}} | append.events[0].source
          append | | Append | append {events {source: "_varve/identity"}} | append.events[0].source
          append | | Read | source: "a" | -
          append | a/ | GetSource | source: "a/1" |
          read | | Append | append {events {source: "a"}} | -
          read | | Read | limit: 1 |
          read | a/ | Read | limit: 1 | source
          read | a/ | Subscribe | after_head: true | source
          read | a/ | Subscribe | source: "a/1" |
          read | a/ | Read | filter {any_of {source: "a/1"} any_of {types: "T"}} | filter
          read | a/ | Read | filter {any_of {source: "a/1"} broad {except_types: "T"}} | filter
          read | a/ | Subscribe | filter {broad {any_of {source: "b"}}} | filter
          read | a/ | Subscribe | filter {prefixed {source_prefixes: "a/b"}} |
          read | a/ | Read | filter {prefixed {source_prefixes: ["a/", "a"]}} | filter
          read       | a/ | ReadBatch    | reads {events {source: "a/1"}} reads {source {source: "a/2"}} |
          read       | a/ | ReadBatch    | reads {events {source: "a/1"}} reads {events {limit: 1}} | source
          read       | a/ | ReadBatch    | reads {source {source: "b"}} | source
          append     |    | ReadBatch    | reads {events {source: "a"}} | -
          read | a/ | Read | filter {with_fields {any_of {fields {index: "c"}}}} | filter
          read | a/ | Read | filter {with_fields {any_of {source: "a/1" fields {index: "c"}}}} |
          append | a/ | Append | append {conditions {concurrency_scope {filter {with_fields {any_of {fields {}}}}}}} | append.conditions[0]
          read | a/ | ListIndexes | log: "" | -
          read | | ListIndexes | log: "" |
          gateway | | CreateIndex | log: "" | -
          indexes | | DropIndex | name: "c" |
          read | a/ | ReadLatest | source: "b" | source
          read | a/ | ReadLatest | source_prefix: "a" | source_prefix
          read | a/ | ReadLatest | source: "a/1" source_prefix: "b" | source_prefix
          read | a/ | GetSource | source: "b" | source
          read | a/ | ListSources | prefix: "a" | prefix
          read | a/ | ListSources | prefix: "a/" |
          read | | GetOrigin | client_id: "c" | -
          gateway | | Append | append {origin {} events {source: "_varve/identity"}} |
          gateway | | Append | append {events {source: "_varve/access"}} | append.events[0].source
          gateway | | Append | append {recorded {}} | append.recorded
          gateway | | CopyStore | begin {} | -
          gateway | | AddMember | id: "n4" | -
          administer | | CopyStore | begin {} |
          backup | | CopyStore | begin {} |
          backup | | NoteBackup | head: 1 |
          backup | | Read | filter {any_of {source: "_varve/access"}} |
          backup | | Read | filter {any_of {source: "_varve/access"} any_of {types: "T"}} | -
          backup | | Read | source: "a" | -
          backup | | Append | append {events {source: "_varve/access"}} | -
          backup | | RemoveMember | id: "n3" | -
          administer | | Append | append {events {source: "_varve/administration"}} | append.events[0].source
          """)
  void requestRequiresMatchingRightAndSourcePrefix(
      String right, @Nullable String prefix, String call, String text, @Nullable String refused)
      throws Exception {
    Grant grant = new Grant("t", Set.of(Right.of(right)), Stream.ofNullable(prefix).toList());
    Message request =
        TextFormat.parse(
            text, Class.forName("io.varve.proto.v1." + call + "Request").asSubclass(Message.class));

    assertThat(
            RpcTableTest.check(grant, request)
                .map(error -> error.getField().isEmpty() ? "-" : error.getField()))
        .isEqualTo(Optional.ofNullable(refused));
  }

  @ParameterizedTest
  @CsvSource({
    "read, , default, true",
    "read, , a, false",
    "administer, , a, true",
    "read, a, a, true",
    "read, a, ab, false",
    "read, a, a-1, false",
    "read, a, default, false",
    "read, a-, a-1, true",
    "read, a., a.b.c, true",
    "read, a_, a_1, true",
    "read, a-, a, false"
  })
  void tokenIsLimitedToGrantedLogs(String right, @Nullable String named, String log, boolean may) {
    Grant grant =
        new Grant("t", Set.of(Right.of(right)), List.of(), Stream.ofNullable(named).toList());

    assertThat(RpcTableTest.check(grant, ReadRequest.newBuilder().setLog(log).build()).isEmpty())
        .isEqualTo(may);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "7",
        "{",
        "{\"hash\":\"h\",\"rights\":[\"read\"]}",
        "{\"hash\":\"h\",\"rights\":[\"all\"],\"prefixes\":[]}"
      })
  void malformedTokenRecordGrantsNothing(String data) {
    assertThat(AccessToken.read("AccessGranted", "t", data)).isEmpty();
  }
}
