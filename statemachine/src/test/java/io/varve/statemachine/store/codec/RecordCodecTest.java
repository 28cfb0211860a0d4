package io.varve.statemachine.store.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.varve.proto.v1.EventBatch;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.TestRecords;
import io.varve.statemachine.store.column.OriginName;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RecordCodecTest {

  private static final ByteString SEED = ByteString.copyFromUtf8("0123456789abcdef");

  private static final NewEvent FULL =
      NewEvent.newBuilder()
          .setSource("s")
          .setType("T")
          .setSourceType("st")
          .setStreamType("mt")
          .setStreamId("mi")
          .addTags("x:1")
          .addTags("é")
          .setKey("k")
          .setTombstone(true)
          .setData(ByteString.copyFromUtf8("{}"))
          .setContentType("ct")
          .setMetadata(ByteString.copyFromUtf8("m"))
          .setOccurred(Timestamp.newBuilder().setSeconds(-1).setNanos(5))
          .setId("id")
          .build();

  private static final NewEvent BARE = NewEvent.newBuilder().setSource("a").setType("b").build();

  /** The expected header, spelled out from docs/storage-format.md. */
  private static final String FULL_HEADER =
      "01" // format
          + "ac02" // position 300
          + "02" // version
          + "c0843d" // recorded 1,000,000
          + "03" // flags: tombstone, occurred
          + "01" // -1 s
          + "0a" // 5 ns
          + "0173" // source
          + "0154" // type
          + "027374" // source type
          + "026d74" // stream type
          + "026d69" // stream id
          + "02" // tags
          + "03783a31"
          + "02c3a9"
          + "016b" // key
          + "026374" // content type
          + "026964" // id
          + "016d" // metadata
          + "00"; // no origin

  @Test
  void writesTheSpecifiedBytes() throws Exception {
    byte[] record = record(FULL, 300, 2, 1_000_000);

    MessageDigest sha256 = MessageDigest.getInstance("SHA-256");
    sha256.update(SEED.toByteArray());
    byte[] salt = Arrays.copyOf(sha256.digest(new byte[] {0, 0, 0, 0, 0, 0, 1, 44}), 16);
    String expected = FULL_HEADER + HexFormat.of().formatHex(salt) + "7b7d";
    assertThat(HexFormat.of().formatHex(record)).isEqualTo(expected);
    assertThat(StoredEvent.of(record).header().size()).isEqualTo(FULL_HEADER.length() / 2);
  }

  @Test
  void readsBackEveryFieldThatAnEventCanHave() {
    StoredEvent event = StoredEvent.of(record(FULL, 300, 2, 1_000_000));

    assertThat(FULL.getAllFields().keySet())
        .containsExactlyElementsOf(
            NewEvent.getDescriptor().getFields().stream()
                .filter(field -> !Set.of("timer", "share").contains(field.getName()))
                .toList());
    assertThat(event.toMessage()).isEqualTo(TestRecords.recorded(FULL, 300, 2, 1_000_000).build());
    assertThat(
            List.of(
                event.source(),
                event.type(),
                event.sourceType(),
                event.streamType(),
                event.streamId(),
                event.key(),
                event.contentType(),
                event.id()))
        .containsExactly("s", "T", "st", "mt", "mi", "k", "ct", "id");
    assertThat(event.tags()).containsExactly("x:1", "é");
    assertThat(event.metadata()).isEqualTo(FULL.getMetadata());
    assertThat(event.occurred()).contains(FULL.getOccurred());
    assertThat(event.tombstone()).isTrue();
  }

  @Test
  void eventWithUnsetFieldsRoundTrips() {
    long max = Long.MAX_VALUE;
    byte[] record = record(BARE, max, max, max);

    assertThat(StoredEvent.of(record).toMessage())
        .isEqualTo(TestRecords.recorded(BARE, max, max, max).build());
    assertThat(StoredEvent.of(record).header().size()).isEqualTo(record.length - 16);
  }

  @Test
  void messageFitsLongestVarintsAndManyTags() {
    long max = Long.MAX_VALUE - 1_000;
    NewEvent event =
        FULL.toBuilder()
            .addAllTags(Collections.nCopies(256, ""))
            .setData(ByteString.copyFrom(new byte[4 << 20]))
            .setOccurred(Timestamp.newBuilder().setSeconds(-1).setNanos(-1))
            .build();

    assertThat(
            StoredEvent.of(record(event, max, max, max, max, new OriginName("c", "b").headerPart()))
                .toMessage())
        .isEqualTo(
            TestRecords.recorded(event, max, max, max)
                .setClientId("c")
                .setBufferId("b")
                .setClientSequence(max)
                .build());
  }

  @Test
  void batchEncodesEventsOfAnySizeWithOrWithoutCachedMessage() throws Exception {
    List<StoredEvent> events = new ArrayList<>();
    EventBatch.Builder expected = EventBatch.newBuilder();
    // Their lengths take one to four bytes.
    for (int size : new int[] {0, 120, 16_300, 16_400, 3 << 20, 1}) {
      NewEvent event = BARE.toBuilder().setData(ByteString.copyFrom(new byte[size])).build();
      for (int position = 1; position <= 2; position++) {
        events.add(StoredEvent.of(record(event, position, 1, 1)));
        expected.addEvents(TestRecords.recorded(event, position, 1, 1));
      }
      assertThat(events.get(events.size() - 1).message().size()).isGreaterThan(size);
    }

    assertThat(EventBatch.parseFrom(StoredEvent.messageOf(EventBatch.EVENTS_FIELD_NUMBER, events)))
        .isEqualTo(expected.build());
  }

  @Test
  void writesAndReadsTheOriginOfLocalFirstEvents() {
    byte[] origin = new OriginName("client", "é").headerPart();
    byte[] record = record(FULL, 300, 2, 1_000_000, 200, origin);

    StoredEvent event = StoredEvent.of(record);

    assertThat(HexFormat.of().formatHex(record))
        .startsWith(
            FULL_HEADER.substring(0, FULL_HEADER.length() - 2) // but for "no origin"
                + "c801" // number 200
                + "06636c69656e74"
                + "02c3a9");
    assertThat(event.clientId()).isEqualTo("client");
    assertThat(event.bufferId()).isEqualTo("é");
    assertThat(event.clientSequence()).isEqualTo(200);
    assertThat(event.data()).isEqualTo(FULL.getData());
    assertThat(StoredEvent.of(record).header().size())
        .isEqualTo(FULL_HEADER.length() / 2 - 1 + 2 + origin.length);
  }

  @Test
  void encodedEventMatchesOnlyItsOwnRecord() {
    EncodedEvents encoded = new EncodedEvents();
    encoded.encode(List.of(BARE, FULL, FULL.toBuilder().clearData().build()));
    byte[] full = record(FULL, 300, 2, 1_000_000, 200, new OriginName("c", "b").headerPart());

    assertThat(encoded.isIn(StoredEvent.of(full), 0)).isFalse();
    assertThat(encoded.isIn(StoredEvent.of(full), 1)).isTrue();
    assertThat(encoded.isIn(StoredEvent.of(full), 2)).isFalse();
    assertThat(encoded.isIn(StoredEvent.of(record(BARE, 1, 1, 1)), 0)).isTrue();
    assertThat(encoded.isIn(StoredEvent.of(record(BARE, 1, 1, 1)), 1)).isFalse();
  }

  @Test
  void unknownFormatOrTruncatedRecordIsRejected() {
    byte[] record = record(FULL, 1, 1, 1);
    byte[] newer = record.clone();
    newer[0] = 9;

    assertThatThrownBy(() -> StoredEvent.of(newer))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("format 9");
    for (int length = 0; length < record.length - FULL.getData().size(); length++) {
      byte[] cut = Arrays.copyOf(record, length);
      assertThatThrownBy(() -> StoredEvent.of(cut))
          .isInstanceOf(StoreException.class)
          .hasMessageStartingWith("an event record cannot be read: ");
    }
  }

  @Test
  void digestCoversCallerSuppliedFieldsAndPayload() throws Exception {
    EncodedEvents encoded = new EncodedEvents();
    encoded.encode(List.of(BARE, FULL));

    // By hand: no flags, "a", "b", three labels, no tags, key, content type, id, metadata, payload.
    String bare = "00" + "0161" + "0162" + "000000" + "00" + "000000" + "00" + "00";
    int start = 2 + 4 + 2 + 6; // Format, position, version, recorded in hexadecimal digits.
    String full = FULL_HEADER.substring(start, FULL_HEADER.length() - 2) + "02" + "7b7d";
    byte[] hash = MessageDigest.getInstance("SHA-256").digest(HexFormat.of().parseHex(bare + full));
    assertThat(encoded.digestHigh()).isEqualTo(ByteReader.longAt(hash, 0));
    assertThat(encoded.digestLow()).isEqualTo(ByteReader.longAt(hash, 8));
  }

  @Test
  void encodesManyLargeEvents() {
    NewEvent large = FULL.toBuilder().setData(ByteString.copyFrom(new byte[100_000])).build();
    EncodedEvents encoded = new EncodedEvents();
    encoded.encode(Collections.nCopies(40, large));
    assertThat(encoded.payloadLength(39)).isEqualTo(100_000);

    encoded.encode(List.of(BARE));

    assertThat(encoded.payloadLength(0)).isZero();
  }

  private static byte[] record(NewEvent event, long position, long version, long recorded) {
    return record(event, position, version, recorded, 0, new byte[0]);
  }

  private static byte[] record(
      NewEvent event,
      long position,
      long version,
      long recorded,
      long clientSequence,
      byte[] origin) {
    EncodedEvents encoded = new EncodedEvents();
    encoded.encode(List.of(event));
    ByteWriter out = new ByteWriter(64);
    RecordCodec.writeHeader(
        StoredEvent.FORMAT, encoded, 0, position, version, recorded, clientSequence, origin, out);
    assertThat(
            RecordCodec.headerLength(
                encoded, 0, position, version, recorded, clientSequence, origin))
        .isEqualTo(out.size());
    Salts salts = new Salts();
    salts.seed(SEED);
    salts.write(0, position, out);
    encoded.writePayload(0, out);
    return out.toByteArray();
  }
}
