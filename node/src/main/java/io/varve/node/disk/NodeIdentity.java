package io.varve.node.disk;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.Founding;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A node's id, cluster and formation stage. Stored in one small file, which is replaced atomically
 * and synced before the node acts on it.
 *
 * @param nodeId the node's id
 * @param clusterId the cluster's id, also that of the Raft group
 * @param stage the formation stage
 * @param voters the founding voters; empty on a node that joined later
 * @param founding the log's founding command; only on founding voters
 */
public record NodeIdentity(
    String nodeId, UUID clusterId, Stage stage, List<String> voters, Optional<Founding> founding) {

  /** The formation stage, which determines whether the node may vote. */
  public enum Stage {
    /** The node is part of a founding and has never run Raft. An empty Raft directory is normal. */
    FOUNDING,
    /** The node votes. A missing Raft directory means a lost disk. */
    VOTER,
    /**
     * The cluster has dropped any earlier membership of this id. The Raft directory may be empty.
     */
    JOINING,
    /** The node catches up without voting. A missing Raft directory means a lost disk. */
    LISTENER
  }

  private static final int FORMAT = 1;

  public NodeIdentity {
    voters = List.copyOf(voters);
  }

  public NodeIdentity at(Stage next) {
    return new NodeIdentity(nodeId, clusterId, next, voters, founding);
  }

  public ByteString clusterIdBytes() {
    return bytes(clusterId);
  }

  public static ByteString bytes(UUID id) {
    ByteBuffer buffer = ByteBuffer.allocate(16);
    buffer.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits()).flip();
    return ByteString.copyFrom(buffer);
  }

  public static UUID uuid(ByteString bytes) {
    if (bytes.size() != 16) {
      throw new IllegalArgumentException("an id must have 16 bytes, not " + bytes.size());
    }
    ByteBuffer buffer = bytes.asReadOnlyByteBuffer();
    return new UUID(buffer.getLong(), buffer.getLong());
  }

  /**
   * Reads the identity; empty if the file does not exist.
   *
   * @throws IllegalStateException if the file is corrupt or has an unknown format
   */
  public static Optional<NodeIdentity> load(Path file) {
    String text;
    try {
      text = Files.readString(file, StandardCharsets.UTF_8);
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    try {
      JsonNode json = JsonMapper.shared().readTree(text);
      if (json.path("format").asInt(0) != FORMAT) {
        throw new IllegalStateException(
            file + " has format " + json.path("format") + "; this version supports " + FORMAT);
      }
      List<String> voters = new ArrayList<>();
      json.required("voters").forEach(voter -> voters.add(voter.asString()));
      Optional<Founding> founding = Optional.empty();
      JsonNode settings = json.path("founding");
      if (settings.isObject()) {
        founding =
            Optional.of(
                Founding.newBuilder()
                    .setLogIdentity(
                        ByteString.copyFrom(
                            HexFormat.of().parseHex(settings.required("logIdentity").asString())))
                    .setLog(settings.required("log").asString())
                    .setDedupWindow(settings.required("dedupWindow").asLong())
                    .setScopeStepLimit(settings.required("scopeStepLimit").asLong())
                    .setFormatLevel(settings.path("formatLevel").asInt(0))
                    .build());
      }
      return Optional.of(
          new NodeIdentity(
              json.required("nodeId").asString(),
              UUID.fromString(json.required("clusterId").asString()),
              Stage.valueOf(json.required("stage").asString()),
              voters,
              founding));
    } catch (JacksonException | IllegalArgumentException e) {
      throw new IllegalStateException(file + " is damaged: " + e.getMessage(), e);
    }
  }

  /** Replaces the file, durably. */
  public void store(Path file) {
    ObjectNode json = JsonMapper.shared().createObjectNode();
    json.put("format", FORMAT);
    json.put("nodeId", nodeId);
    json.put("clusterId", clusterId.toString());
    json.put("stage", stage.name());
    ArrayNode ids = json.putArray("voters");
    voters.forEach(ids::add);
    founding.ifPresent(settings ->
        json.putObject("founding")
            .put("logIdentity", HexFormat.of().formatHex(settings.getLogIdentity().toByteArray()))
            .put("log", settings.getLog())
            .put("dedupWindow", settings.getDedupWindow())
            .put("scopeStepLimit", settings.getScopeStepLimit())
            .put("formatLevel", settings.getFormatLevel()));
    FileTrees.write(file, json.toPrettyString() + "\n");
  }
}
