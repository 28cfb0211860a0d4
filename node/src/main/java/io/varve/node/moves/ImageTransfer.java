package io.varve.node.moves;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.node.groups.GroupManager;
import io.varve.node.leader.LeaderContext;
import io.varve.node.records.CommandFactory;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Fields;
import io.varve.proto.replicated.v1.ImageGroup;
import io.varve.proto.replicated.v1.ImageRecords;
import io.varve.proto.replicated.v1.MoveLog;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.ImageChunk;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.ReadLogImageRequest;
import io.varve.proto.v1.ReadLogImageResponse;
import io.varve.proto.v1.WriteLogImageRequest;
import io.varve.proto.v1.WriteLogImageResponse;
import io.varve.sources.SystemSource;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.LogImage;
import io.varve.statemachine.StoreDiskException;
import io.varve.statemachine.StoreException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Serves the chunks of sealed logs, and checks and stores those of arriving ones. Leader only.
 * Thread-safe; blocks its caller.
 */
public final class ImageTransfer {
  /** How long after the seal the copy waits for open deliveries before it cancels them. */
  public static final Duration DRAIN = Duration.ofSeconds(5);

  private final LeaderContext leader;
  private final GroupManager groups;

  public ImageTransfer(LeaderContext leader, GroupManager groups) {
    this.leader = leader;
    this.groups = groups;
  }

  public ReadLogImageResponse read(ReadLogImageRequest request) {
    leader.requireLead();
    CatalogEntry log = require(request.getLog(), request.getNumber(), CatalogEntry::isSealed);
    boolean drain =
        Duration.between(MoveStatus.since(log.move()), leader.now()).abs().compareTo(DRAIN) < 0;
    if (request.getFrom().getSection() == ImageReader.GROUPS && !groups.freeze(log.name(), drain)) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_OVERLOADED, "consumers are finishing the log's open deliveries");
    }
    ImageChunk chunk;
    try {
      chunk = new ImageReader(leader.logs(), log, log.name()).read(request.getFrom());
    } catch (IndexOutOfBoundsException | NumberFormatException e) {
      throw Fields.invalid("from.key", "is not a key of this section");
    }
    // If the move was aborted meanwhile, the chunk may be inconsistent, but is never released.
    return ReadLogImageResponse.newBuilder().setChunk(chunk).build();
  }

  public WriteLogImageResponse write(WriteLogImageRequest request) {
    leader.requireLead();
    CatalogEntry log = require(request.getLog(), request.getNumber(), CatalogEntry::isArriving);
    LogMove move = log.move();
    if (request.getChunk().getFrom().equals(move.getProgress())) {
      leader.requireCapacity();
      try {
        move = MoveSteps.commit(leader, step(log, request));
      } catch (CorruptStoreException | StoreDiskException ours) {
        throw ours;
      } catch (InvalidProtocolBufferException | StoreException e) {
        throw damaged(String.valueOf(e.getMessage()));
      }
    }
    return WriteLogImageResponse.newBuilder().setMove(move).build();
  }

  private MoveLog.Builder step(CatalogEntry log, WriteLogImageRequest request)
      throws InvalidProtocolBufferException {
    ImageChunk chunk = request.getChunk();
    int section = chunk.getFrom().getSection();
    if (!ImageReader.digest(chunk).equals(chunk.getTo().getDigest())
        || chunk.getTo().getSection() != section + (chunk.getTo().getKey().isEmpty() ? 1 : 0)) {
      throw damaged("its digest or section is wrong");
    }
    MoveLog.Builder step =
        MoveLog.newBuilder()
            .setName(log.name())
            .setExpected(log.move())
            .setNext(log.move().toBuilder().setProgress(chunk.getTo()))
            .setStamped(CommandFactory.at(leader.now()));
    if (section < ImageReader.ERASURES) {
      int rows = leader.logs().readImage(log, image -> image.check(section, chunk.getContent()));
      if (chunk.getTo().getEvents() != chunk.getFrom().getEvents() + (section == 0 ? rows : 0)) {
        throw damaged("its number of events is wrong");
      }
      step.setRows(chunk.getContent());
    } else if (section < ImageReader.GROUPS) {
      step.addAllRecords(records(log.name(), ImageReader.sourceOf(section), chunk.getContent()));
    } else if (!ImageReader.isComplete(chunk.getTo())) {
      step.addAllGroupRecords(
          groups.arrive(
              log.name(),
              ImageGroup.parseFrom(chunk.getContent()),
              request.getSkipUnknownGroups()));
    } else if (leader.logs().readImage(log, LogImage::events) != chunk.getTo().getEvents()) {
      throw damaged("events are missing from the image");
    } else {
      leader.logs().readImage(log, LogImage::capabilities).forEach(leader::requireLevel);
      step.getNextBuilder()
          .setImage(
              leader.logs().readImage(log, LogImage::summary).toBuilder()
                  .setDigest(chunk.getTo().getDigest()));
    }
    return step;
  }

  private Collection<NewEvent> records(String log, SystemSource source, ByteString content)
      throws InvalidProtocolBufferException {
    Map<String, NewEvent> byKey = new LinkedHashMap<>();
    for (NewEvent record : ImageRecords.parseFrom(content).getRecordsList()) {
      boolean isWithdrawal =
          source == SystemSource.ERASURES
              && record.getSource().equals(SystemSource.WITHDRAWALS.source());
      if (!(isWithdrawal || record.getSource().equals(source.source()))
          || !LogSettingRecords.isKeyOf(log, record.getKey())) {
        throw damaged("it has a record of another log");
      }
      // A log that moves back and forth brings the same records again.
      if (source != SystemSource.ERASURES
          || leader.defaultLog().newestOfKey(record.getSource(), record.getKey()) == 0) {
        byKey.put(record.getKey(), record);
      }
    }
    return byKey.values();
  }

  private CatalogEntry require(String name, long number, Predicate<CatalogEntry> state) {
    return leader
        .logs()
        .find(name)
        .filter(log -> state.test(log) && log.move().getNumber() == number)
        .orElseThrow(() -> MoveSteps.superseded(name, number, MoveSteps.state(leader, name)));
  }

  private static ErrorException damaged(String why) {
    return Fields.invalid("chunk", "is damaged: " + why);
  }
}
