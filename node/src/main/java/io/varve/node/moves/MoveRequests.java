package io.varve.node.moves;

import io.varve.node.wire.Fields;
import io.varve.node.wire.Timestamps;
import io.varve.proto.v1.AdvanceMoveRequest;
import io.varve.proto.v1.ImageProgress;
import io.varve.proto.v1.MoveStep;
import io.varve.proto.v1.ReadLogImageRequest;
import io.varve.proto.v1.WriteLogImageRequest;
import io.varve.sources.LogNames;
import java.util.regex.Pattern;

/** Refuses malformed requests about moves. */
public final class MoveRequests {
  private static final Pattern CLUSTER_ID =
      Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

  /** Keeps a chunk within one Raft entry. */
  private static final int MAX_CHUNK_BYTES = 6 << 20;

  private static final int MAX_STATE_BYTES = 8 << 10;

  private MoveRequests() {}

  public static void checkLog(String log) {
    if (!LogNames.isName(log) || LogNames.isSystem(log) || LogNames.isDefault(log)) {
      throw Fields.invalid(
          "log", "must be " + LogNames.RULE + ", not beginning with '_'; \"default\" never moves");
    }
  }

  public static void check(AdvanceMoveRequest request) {
    check(request.getLog(), request.getNumber());
    if ((request.getStep() == MoveStep.MOVE_STEP_SEAL || !request.getPeer().isEmpty())
        && !CLUSTER_ID.matcher(request.getPeer()).matches()) {
      throw Fields.invalid("peer", "must be a cluster's id, a UUID in lower case");
    }
    Fields.requireAtMost(
        "peer_move", request.getPeerMove().getSerializedSize(), MAX_STATE_BYTES, "bytes");
    if (!Timestamps.isValid(request.getCreated())) {
      throw Fields.invalid("created", "must be in the years 1 to 9999");
    }
  }

  public static void check(ReadLogImageRequest request) {
    check(request.getLog(), request.getNumber());
    check("from", request.getFrom());
  }

  public static void check(WriteLogImageRequest request) {
    check(request.getLog(), request.getNumber());
    check("chunk.from", request.getChunk().getFrom());
    Fields.requireAtMost(
        "chunk.to", request.getChunk().getTo().getSerializedSize(), MAX_STATE_BYTES, "bytes");
    Fields.requireAtMost(
        "chunk.content", request.getChunk().getContent().size(), MAX_CHUNK_BYTES, "bytes");
  }

  private static void check(String log, long number) {
    checkLog(log);
    if (number < 1 || number > Integer.MAX_VALUE) {
      throw Fields.invalid(
          "number", "must be 1 to " + Integer.MAX_VALUE + ", not " + Long.toUnsignedString(number));
    }
  }

  private static void check(String field, ImageProgress progress) {
    if (progress.getSection() < 0 || ImageReader.isComplete(progress)) {
      throw Fields.invalid(field + ".section", "must be 0 to " + ImageReader.GROUPS);
    }
    Fields.requireAtMost(field, progress.getSerializedSize(), MAX_STATE_BYTES, "bytes");
  }
}
