package io.varve.statemachine.command;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Timestamp;
import com.google.protobuf.UnknownFieldSet;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.ExpectedVersion;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Origin;
import io.varve.proto.v1.Reaction;
import io.varve.proto.v1.Share;
import io.varve.proto.v1.Timer;
import io.varve.statemachine.AppendOutcome.ConflictingEvent;
import io.varve.statemachine.condition.ConditionCheck;
import io.varve.statemachine.condition.LogIndex;
import io.varve.statemachine.condition.LogView;
import io.varve.statemachine.store.codec.EncodedEvents;
import io.varve.statemachine.validation.AppendStructure;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the fast path with the generated parser and the checks of a parsed append. */
class PlainAppendTest {
  private static final List<String> SOURCES = List.of("a", "b", "é");

  private final EncodedEvents encoded = new EncodedEvents();
  private final PlainAppend plain = new PlainAppend(encoded);
  private final Random random = new Random(31);
  private final LogView log = new Versions(Map.of("a", 1L, "é", 300L));

  @Test
  void generatorCoversEveryEventField() {
    Set<FieldDescriptor> seen = new HashSet<>();
    for (int i = 0; i < 100; i++) {
      seen.addAll(event().getAllFields().keySet());
    }

    seen.add(NewEvent.getDescriptor().findFieldByName("timer")); // See the next test.
    seen.add(NewEvent.getDescriptor().findFieldByName("share"));
    assertThat(seen).containsExactlyInAnyOrderElementsOf(NewEvent.getDescriptor().getFields());
  }

  @Test
  void fallsBackToParserForTimersAndShares() {
    NewEvent share = event().toBuilder().setShare(Share.getDefaultInstance()).build();
    NewEvent timer = event().toBuilder().setTimer(Timer.getDefaultInstance()).build();

    assertThat(read(usual().addEvents(share).build().toByteArray())).isFalse();
    assertThat(read(usual().addEvents(timer).build().toByteArray())).isFalse();
  }

  @Test
  void fastPathMatchesParserOnTypicalAppends() {
    for (int i = 0; i < 2_000; i++) {
      Append append = usual().build();

      assertThat(read(append.toByteArray())).as("%s", append).isTrue();
      assertReadAs(append);
    }
  }

  @Test
  void fallsBackToParserForUnusualOrInvalidAppends() {
    UnknownFieldSet unknown =
        UnknownFieldSet.newBuilder()
            .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();
    ExpectedVersion ofA = ExpectedVersion.newBuilder().setSource("a").build();
    List<Consumer<Append.Builder>> changes =
        List.of(
            append -> append.clearEvents(),
            append -> append.setOrigin(Origin.getDefaultInstance()),
            append -> append.setRecorded(Timestamp.getDefaultInstance()),
            append -> append.setReaction(Reaction.getDefaultInstance()),
            append -> append.setUnknownFields(unknown),
            append -> append.getEventsBuilder(0).setUnknownFields(unknown),
            append -> append.getEventsBuilder(0).clearSource(),
            append -> append.getEventsBuilder(0).clearType(),
            append -> append.getEventsBuilder(0).addTags(""),
            append -> append.getEventsBuilder(0).setTombstone(true).clearKey(),
            append -> append.getAppendIdBuilder().setId(bytes(15)).setKnownPosition(0),
            append -> append.getAppendIdBuilder().setId(bytes(16)).clearKnownPosition(),
            append -> append.addConditionsBuilder(),
            append -> append.addConditionsBuilder().getConcurrencyScopeBuilder(),
            append -> append.addConditionsBuilder().getExpectedVersionBuilder().setExactly(1),
            append -> append.addConditionsBuilder().setExpectedVersion(ofA),
            append ->
                append.addConditionsBuilder().setExpectedVersion(ofA.toBuilder().setExactly(-1)),
            append ->
                append
                    .addConditionsBuilder()
                    .setExpectedVersion(ofA.toBuilder().setExistenceValue(3)));
    for (int i = 0; i < 50; i++) {
      for (Consumer<Append.Builder> change : changes) {
        Append.Builder append = usual();
        change.accept(append);

        assertThat(read(append.build().toByteArray())).as("%s", append).isFalse();
        assertEncodesAll(append.build());
      }
    }
  }

  @Test
  @Tag("integration")
  void fastPathMatchesParserOnCorruptOrTruncatedInput() {
    int taken = 0;
    for (int i = 0; i < 30_000; i++) {
      byte[] bytes = usual().build().toByteArray();
      if (i % 4 == 0) {
        bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length));
      } else {
        bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
      }
      boolean isPlain = read(bytes);
      try {
        Append parsed = Append.parseFrom(bytes);
        if (isPlain) {
          assertReadAs(parsed);
          taken++;
        } else {
          assertEncodesAll(parsed);
        }
      } catch (InvalidProtocolBufferException e) {
        if (isPlain) {
          // A leader has parsed every append, so no entry has such text.
          assertThat(e).hasMessageContaining("invalid UTF-8");
        }
      }
    }

    assertThat(taken).isBetween(5_000, 25_000);
  }

  @Test
  void encodesEventsThatFollowOtherFields() throws Exception {
    ByteString twoInOne =
        usual()
            .setOrigin(Origin.getDefaultInstance())
            .build()
            .toByteString()
            .concat(usual().build().toByteString());

    assertThat(read(twoInOne.toByteArray())).isFalse();
    assertEncodesAll(Append.parseFrom(twoInOne));
  }

  /** Reads an append that is surrounded by other bytes, as in an entry. */
  private boolean read(byte[] append) {
    byte[] entry = bytes(append.length + 20).toByteArray();
    System.arraycopy(append, 0, entry, 10, append.length);
    return plain.read(new AppendBytes(entry, 10, 10 + append.length));
  }

  private void assertEncodesAll(Append append) {
    plain.encodeAll(append);
    assertHasTheEventsOf(append);
  }

  private void assertHasTheEventsOf(Append append) {
    EncodedEvents parsed = new EncodedEvents();
    parsed.encode(append.getEventsList());

    assertThat(encoded.count()).isEqualTo(append.getEventsCount());
    assertThat(encoded.digestHigh()).isEqualTo(parsed.digestHigh());
  }

  private void assertReadAs(Append append) {
    assertHasTheEventsOf(append);
    assertThat(AppendStructure.check(append, Capability.NEWEST_LEVEL)).isEmpty();
    assertThat(append.hasOrigin() || append.hasRecorded() || append.hasReaction()).isFalse();
    assertThat(plain.holdsIn(log))
        .isEqualTo(new ConditionCheck(log).check(append.getConditionsList(), 0).isEmpty());
    assertThat(plain.hasId()).isEqualTo(append.hasAppendId());
    if (plain.hasId()) {
      ByteBuffer id = append.getAppendId().getId().asReadOnlyByteBuffer();
      assertThat(List.of(plain.idHigh(), plain.idLow(), plain.knownPosition()))
          .containsExactly(id.getLong(), id.getLong(), append.getAppendId().getKnownPosition());
    }
  }

  private Append.Builder usual() {
    Append.Builder append = Append.newBuilder();
    for (int events = random.nextInt(1, 4); events > 0; events--) {
      append.addEvents(event());
    }
    for (int conditions = random.nextInt(3); conditions > 0; conditions--) {
      ExpectedVersion.Builder expected =
          append.addConditionsBuilder().getExpectedVersionBuilder().setSource(oneOf(SOURCES));
      if (random.nextBoolean()) {
        expected.setExactly(oneOf(List.of(0L, 1L, 300L, Long.MAX_VALUE)));
      } else {
        expected.setExistenceValue(random.nextInt(1, 3));
      }
    }
    if (random.nextBoolean()) {
      append.getAppendIdBuilder().setId(bytes(16)).setKnownPosition(oneOf(List.of(0L, 200L, -1L)));
    }
    return append;
  }

  private NewEvent event() {
    NewEvent.Builder event =
        NewEvent.newBuilder()
            .setSource(oneOf(SOURCES))
            .setType("T" + text())
            .setSourceType(text())
            .setStreamType(text())
            .setStreamId(text())
            .setKey(text())
            .setData(bytes(oneOf(List.of(0, 1, 130))))
            .setContentType(text())
            .setMetadata(bytes(random.nextInt(3)))
            .setId(text());
    for (int tags = oneOf(List.of(0, 0, 1, 2, 20)); tags > 0; tags--) {
      event.addTags("t" + random.nextInt(9));
    }
    if (random.nextBoolean()) {
      event.getOccurredBuilder().setSeconds(random.nextInt(-1, 2)).setNanos(random.nextInt(-1, 2));
    }
    return event.setTombstone(!event.getKey().isEmpty() && random.nextBoolean()).build();
  }

  private String text() {
    return random.nextBoolean() ? "" : "ü" + random.nextInt(100);
  }

  private ByteString bytes(int size) {
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private <T> T oneOf(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  /** A stub log that has only source versions. */
  private record Versions(Map<String, Long> versions) implements LogView {
    @Override
    public long head() {
      return 301;
    }

    @Override
    public long version(String source) {
      return versions.getOrDefault(source, 0L);
    }

    @Override
    public ConflictingEvent describeNewest(String source) {
      return new ConflictingEvent(1, source, "T");
    }

    @Override
    public ConflictingEvent describe(long position) {
      throw new UnsupportedOperationException();
    }

    @Override
    public LogIndex backward() {
      throw new UnsupportedOperationException();
    }
  }
}
