package io.varve.node.moves;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.varve.node.groups.GroupImages;
import io.varve.node.removal.ErasureRecord;
import io.varve.node.restore.Restoration;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.ImageGroup;
import io.varve.proto.replicated.v1.ImageRecords;
import io.varve.proto.v1.ImageChunk;
import io.varve.proto.v1.ImageProgress;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.SystemSource;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.LogImage;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import java.util.Iterator;
import java.util.Optional;

/**
 * Reads the image of a log that does not change: its rows, erasures and withdrawals, settings and
 * groups. Holds no state, so any node can continue. Thread-safe.
 *
 * @param as the log's name at the target
 */
public record ImageReader(LogCatalog logs, CatalogEntry log, String as) {
  static final int ERASURES = LogImage.SECTIONS;
  static final int GROUPS = ERASURES + 1 + LogSettingRecords.SOURCES.size();
  private static final int CHUNK_BYTES = 1 << 20;
  private static final int RECORDS_PER_CHUNK = 1_000;

  public static boolean isComplete(ImageProgress progress) {
    return progress.getSection() > GROUPS;
  }

  /** The digest that a chunk's {@code to} must have. */
  public static ByteString digest(ImageChunk chunk) {
    return ByteString.copyFrom(
        Hashing.sha256()
            .newHasher()
            .putBytes(chunk.getFrom().getDigest().toByteArray())
            .putBytes(chunk.getContent().asReadOnlyByteBuffer())
            .putInt(chunk.getTo().getSection())
            .putLong(chunk.getTo().getEvents())
            .putBytes(chunk.getTo().getKey().toByteArray())
            .hash()
            .asBytes());
  }

  /** The source of the records in a section between the rows and the groups. */
  static SystemSource sourceOf(int section) {
    return section == ERASURES
        ? SystemSource.ERASURES
        : LogSettingRecords.SOURCES.get(section - ERASURES - 1);
  }

  public ImageChunk read(ImageProgress from) {
    ImageProgress.Builder to = from.toBuilder().clearKey();
    int section = from.getSection();
    ByteString content;
    if (section < ERASURES) {
      content = rows(from, to);
    } else if (section == ERASURES) {
      content =
          from.getKey().startsWith(firstWithdrawal())
              ? keyed(SystemSource.WITHDRAWALS, from, to)
              : erasures(from, to);
    } else if (section < GROUPS) {
      content = keyed(sourceOf(section), from, to);
    } else {
      content = group(from, to);
    }
    ImageChunk.Builder chunk =
        ImageChunk.newBuilder()
            .setFrom(from)
            .setContent(content)
            .setTo(to.setSection(to.getKey().isEmpty() ? section + 1 : section));
    return chunk.setTo(to.setDigest(digest(chunk.build()))).build();
  }

  private ByteString rows(ImageProgress from, ImageProgress.Builder to) {
    LogImage.Rows rows =
        logs.readImage(log, image -> image.read(from.getSection(), from.getKey(), CHUNK_BYTES));
    to.setKey(rows.next())
        .setEvents(from.getEvents() + (from.getSection() == 0 ? rows.count() : 0));
    return rows.encoded();
  }

  /** The target needs them for restores to an earlier time, and of backups from an earlier stay. */
  private ByteString erasures(ImageProgress from, ImageProgress.Builder to) {
    ImageRecords.Builder records = ImageRecords.newBuilder();
    long first = from.getKey().isEmpty() ? 1 : Long.parseLong(from.getKey().toStringUtf8());
    int bytes = 0;
    try (EventCursor events =
        logs.defaultLog()
            .source(SystemSource.ERASURES.source(), first, LogReader.Direction.FORWARD)) {
      for (Optional<StoredEvent> next = events.next(); next.isPresent(); next = events.next()) {
        if (bytes >= CHUNK_BYTES || next.get().version() - first >= RECORDS_PER_CHUNK) {
          to.setKey(ByteString.copyFromUtf8(Long.toString(next.get().version())));
          break;
        }
        Optional<NewEvent> record = ErasureRecord.forImage(next.get(), log.name(), as);
        record.ifPresent(records::addRecords);
        bytes += record.map(NewEvent::getSerializedSize).orElse(0);
      }
    }
    if (to.getKey().isEmpty()
        && logs.readImage(log, LogImage::capabilities).contains(Capability.SHARES)) {
      to.setKey(firstWithdrawal());
    }
    return records.build().toByteString();
  }

  /** Withdrawals follow the erasures in their section, since older nodes know no further one. */
  private ByteString firstWithdrawal() {
    return ByteString.copyFromUtf8(log.name() + " ");
  }

  private ByteString keyed(SystemSource source, ImageProgress from, ImageProgress.Builder to) {
    ImageRecords.Builder records = ImageRecords.newBuilder();
    int bytes = 0;
    for (Iterator<StoredEvent> events =
            LogSettingRecords.of(
                    logs.defaultLog(), source, log.name(), from.getKey().toStringUtf8())
                .iterator();
        events.hasNext() && to.getKey().isEmpty(); ) {
      StoredEvent event = events.next();
      records.addRecords(
          Restoration.repeated(event.toMessage()).toBuilder()
              .setMetadata(event.metadata())
              .setKey(as + event.key().substring(log.name().length())));
      bytes += event.size();
      if (bytes >= CHUNK_BYTES) {
        to.setKey(ByteString.copyFromUtf8(event.key()));
      }
    }
    return records.build().toByteString();
  }

  private ByteString group(ImageProgress from, ImageProgress.Builder to) {
    Optional<ImageGroup> group =
        GroupImages.next(logs, log.name(), as, from.getKey().toStringUtf8());
    group.ifPresent(image -> to.setKey(ByteString.copyFromUtf8(GroupImages.key(image.getGroup()))));
    return group.map(ImageGroup::toByteString).orElse(ByteString.EMPTY);
  }
}
