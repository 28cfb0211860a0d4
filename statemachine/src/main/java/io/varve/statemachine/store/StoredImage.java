package io.varve.statemachine.store;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.ImageSummary;
import io.varve.proto.v1.Reaction;
import io.varve.sources.Intents;
import io.varve.sources.LogNames;
import io.varve.statemachine.ByteReader;
import io.varve.statemachine.ByteWriter;
import io.varve.statemachine.LogImage;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.store.column.LogSettings;
import io.varve.statemachine.store.column.StoreState;
import io.varve.statemachine.store.index.ListColumn;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Keys;
import io.varve.statemachine.store.rocksdb.RowIterator;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Reads and writes the image of a non-default log. A row is its key and its value, each with a
 * length. Thread-safe.
 */
public final class StoredImage implements LogImage {
  private static final List<LogSection> ALL = List.of(LogSection.values());

  private final LogColumns log;

  public StoredImage(LogColumns log) {
    this.log = log;
  }

  @Override
  public Rows read(int number, ByteString from, int maxBytes) {
    LogSection section = ALL.get(number);
    ByteWriter out = new ByteWriter(1 << 12);
    int count = 0;
    try (RowIterator rows =
        section.column(log).rows(section.range(log), log.store().wholeReads())) {
      if (from.isEmpty()) {
        rows.seekToFirst();
      } else {
        byte[] start = shifted(section, from.toByteArray(), log.list(0));
        Optional<byte[]> rest = restOfBlock(section, rows, start);
        if (rest.isPresent()) {
          encode(from.toByteArray(), rest.get(), out);
          count++;
        }
        rows.seek(start);
      }
      for (; rows.isValid() && out.size() < maxBytes; rows.next()) {
        encode(shifted(section, rows.key(), -log.list(0)), rows.value(), out);
        count++;
      }
      return new Rows(
          UnsafeByteOperations.unsafeWrap(out.array(), 0, out.size()),
          count,
          rows.isValid()
              ? ByteString.copyFrom(shifted(section, rows.key(), -log.list(0)))
              : ByteString.EMPTY);
    }
  }

  /** Nodes cut lists into different rows, so another node's row may start inside one of ours. */
  private Optional<byte[]> restOfBlock(LogSection section, RowIterator rows, byte[] start) {
    if (!(section.column(log) instanceof ListColumn lists)) {
      return Optional.empty();
    }
    rows.seekForPrev(start);
    return rows.isValid()
            && Keys.first(rows.key()) == Keys.first(start)
            && Keys.second(rows.key()) < Keys.second(start)
        ? lists.rest(lists.decode(rows.key(), rows.value()), Keys.second(start))
        : Optional.empty();
  }

  @Override
  public int check(int number, ByteString rows) {
    LogSection section = ALL.get(number);
    try {
      return forEach(
          rows,
          (key, value) -> {
            if (!section.isWellFormed(log, key, value)) {
              throw new StoreException("a wrong length or number");
            }
          });
    } catch (StoreException | IllegalArgumentException | IndexOutOfBoundsException e) {
      throw new StoreException("a row of " + section + " is malformed: " + e.getMessage(), e);
    }
  }

  /** Puts {@linkplain #check checked} rows into a batch. */
  public void write(int number, ByteString rows, Batch batch) {
    LogSection section = ALL.get(number);
    forEach(
        rows,
        (key, value) ->
            section.column(log).putEncoded(batch, shifted(section, key, log.list(0)), value));
  }

  @Override
  public ImageSummary summary() {
    StoreState state =
        log.meta().findState().orElseThrow(() -> new StoreException("the log has no state"));
    LogSettings settings =
        log.settings().orElseThrow(() -> new StoreException("the log has no settings"));
    return ImageSummary.newBuilder()
        .setLogIdentity(settings.logIdentity())
        .setHead(state.head())
        .setChainHash(state.chainHash())
        .build();
  }

  @Override
  public long events() {
    return log.state().head() - log.totals().expired();
  }

  @Override
  public List<Capability> capabilities() {
    List<Capability> used = new ArrayList<>();
    if (log.meta().fieldsErased()) {
      used.add(Capability.FIELD_ERASURE);
    }
    if (log.meta().idRowsOmittedFrom().isPresent()) {
      used.add(Capability.POSITION_IDS);
    }
    if (log.gone().hasLabelMarks(log.store().listReads())) {
      used.add(Capability.LABEL_EXPIRY_MARKS);
    }
    if (log.meta().sharesFrom().isPresent()) {
      used.add(Capability.SHARES);
    }
    if (log.fieldIndexes().wereCreated()) {
      used.add(Capability.INDEXES);
    }
    if (log.timers().isPaused()) {
      used.add(Capability.PAUSED_TIMERS);
    }
    if (log.timers().state().isPresent()) {
      used.add(Capability.TIMERS);
    }
    return used;
  }

  @Override
  public List<Reaction> reactions() {
    List<Reaction> marks = new ArrayList<>();
    log.marks()
        .forEachConsumedLog(
            log.store().scanReads(),
            mark -> {
              if (!Intents.isVerdict(mark)) {
                marks.add(mark.toBuilder().setLog(LogNames.decode(mark.getLog())).build());
              }
            });
    return marks;
  }

  private static byte[] shifted(LogSection section, byte[] key, long lists) {
    if (!section.hasListKeys()) {
      return key;
    }
    byte[] shifted = key.clone();
    Keys.setLong(shifted, 0, Keys.first(key) + lists);
    return shifted;
  }

  private static void encode(byte[] key, byte[] value, ByteWriter out) {
    out.writeVarint(key.length);
    out.write(key);
    out.writeVarint(value.length);
    out.write(value);
  }

  private static int forEach(ByteString rows, BiConsumer<byte[], byte[]> row) {
    int count = 0;
    for (ByteReader in = new ByteReader(rows.toByteArray()); in.remaining() > 0; count++) {
      row.accept(in.readBytes().toByteArray(), in.readBytes().toByteArray());
    }
    return count;
  }
}
