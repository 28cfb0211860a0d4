package io.varve.backup;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.StoreSummary;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** A backup's manifest, stored as JSON so that operators and other programs can read it. */
record Manifest(Backup backup, List<BackupFile> files) {

  /** Increment when older readers could no longer rebuild a complete store. */
  static final int FORMAT = 1;

  static final Pattern SHA_256 = Pattern.compile("[0-9a-f]{64}");

  /** Prevents path traversal out of the restore directory. */
  private static final Pattern FILE_NAME = Pattern.compile("[A-Za-z0-9_-][A-Za-z0-9._-]{0,99}");

  private static final ObjectMapper JSON =
      JsonMapper.builderWithJackson2Defaults().enable(SerializationFeature.INDENT_OUTPUT).build();

  byte[] write() {
    ObjectNode manifest =
        JSON.createObjectNode()
            .put("format", FORMAT)
            .put("taken", backup.taken().toString())
            .put("madeBy", backup.madeBy())
            .put("node", backup.node())
            .put("clusterId", backup.clusterId().toString())
            .put("logIdentity", backup.logIdentity().toString())
            .put("log", backup.log())
            .put("head", backup.head())
            .put("chainHash", backup.chainHash());
    backup.recorded().ifPresent(recorded -> manifest.put("recorded", recorded.toString()));
    manifest.put("storeFormat", backup.storeFormat());
    manifest.put("sequence", backup.sequence());
    backup.nodeClock().ifPresent(time -> manifest.put("nodeClock", time.toString()));
    if (backup.unconfirmedFrom() > 0) {
      manifest.put("unconfirmedFrom", backup.unconfirmedFrom());
    }
    backup
        .unconfirmedLogs()
        .forEach((log, from) -> manifest.withObjectProperty("unconfirmedLogs").put(log, from));
    backup.summary().ifPresent(summary -> write(summary, manifest.putObject("summary")));
    ArrayNode listed = manifest.putArray("files");
    for (BackupFile file : files) {
      ObjectNode written =
          listed
              .addObject()
              .put("name", file.name())
              .put("bytes", file.bytes())
              .put("crc32c", file.crc32c())
              .put("written", file.written());
      ArrayNode chunks = written.putArray("pieces");
      file.chunks().forEach(chunks::add);
    }
    return JSON.writeValueAsBytes(manifest);
  }

  private static void write(StoreSummary summary, ObjectNode json) {
    json.put("raftTerm", summary.getRaftTerm())
        .put("raftIndex", summary.getRaftIndex())
        .put("logs", summary.getLogs())
        .put("events", summary.getEvents())
        .put("hash", HexFormat.of().formatHex(summary.getHash().toByteArray()));
    if (summary.hasRecorded()) {
      json.put("recorded", BackupWriter.instant(summary.getRecorded()).toString());
    }
  }

  /**
   * Parses a manifest.
   *
   * @param backup the backup's name
   * @throws BrokenBackupException if the manifest is invalid or has an unsupported format
   */
  static Manifest read(String backup, byte[] text) throws BrokenBackupException {
    String name = Backups.manifest(backup);
    JsonNode manifest;
    try {
      manifest = JSON.readTree(text);
    } catch (JacksonException e) {
      throw new BrokenBackupException(name + " is not valid JSON: it is truncated or damaged");
    }
    int format = manifest.path("format").asInt(0);
    if (format != FORMAT) {
      throw new BrokenBackupException(
          name + " has format " + format + "; this version of Varve reads " + FORMAT);
    }
    try {
      return parse(backup, manifest);
    } catch (IllegalArgumentException | DateTimeException | JacksonException e) {
      throw new BrokenBackupException(name + " is damaged: " + e.getMessage());
    }
  }

  private static Manifest parse(String name, JsonNode manifest) {
    List<BackupFile> files = new ArrayList<>();
    for (JsonNode file : field(manifest, "files")) {
      files.add(file(file));
    }
    Map<String, Long> unconfirmedLogs = new TreeMap<>();
    JsonNode unconfirmed = manifest.path("unconfirmedLogs");
    unconfirmed.propertyNames().forEach(log -> unconfirmedLogs.put(log, number(unconfirmed, log)));
    Backup backup =
        new Backup(
            name,
            manifest.has("sequence") ? number(manifest, "sequence") : 0,
            Instant.parse(text(manifest, "taken")),
            time(manifest, "nodeClock"),
            text(manifest, "madeBy"),
            text(manifest, "node"),
            UUID.fromString(text(manifest, "clusterId")),
            UUID.fromString(text(manifest, "logIdentity")),
            text(manifest, "log"),
            number(manifest, "head"),
            matching(SHA_256, text(manifest, "chainHash")),
            time(manifest, "recorded"),
            (int) number(manifest, "storeFormat"),
            manifest.has("unconfirmedFrom") ? number(manifest, "unconfirmedFrom") : 0,
            unconfirmedLogs,
            files.stream().mapToLong(BackupFile::bytes).sum(),
            Optional.ofNullable(manifest.get("summary")).map(Manifest::summary));
    return new Manifest(backup, files);
  }

  private static StoreSummary summary(JsonNode json) {
    StoreSummary.Builder summary =
        StoreSummary.newBuilder()
            .setRaftTerm(number(json, "raftTerm"))
            .setRaftIndex(number(json, "raftIndex"))
            .setLogs(number(json, "logs"))
            .setEvents(number(json, "events"))
            .setHash(ByteString.fromHex(matching(SHA_256, text(json, "hash"))));
    time(json, "recorded")
        .ifPresent(time ->
            summary
                .getRecordedBuilder()
                .setSeconds(time.getEpochSecond())
                .setNanos(time.getNano()));
    return summary.build();
  }

  private static Optional<Instant> time(JsonNode object, String name) {
    return object.has(name) ? Optional.of(Instant.parse(text(object, name))) : Optional.empty();
  }

  private static BackupFile file(JsonNode file) {
    List<String> chunks = new ArrayList<>();
    for (JsonNode chunk : field(file, "pieces")) {
      chunks.add(matching(SHA_256, chunk.asString()));
    }
    return new BackupFile(
        matching(FILE_NAME, text(file, "name")),
        number(file, "bytes"),
        number(file, "crc32c"),
        number(file, "written"),
        chunks);
  }

  private static String matching(Pattern pattern, String text) {
    if (!pattern.matcher(text).matches()) {
      throw new IllegalArgumentException("'" + text + "' does not match " + pattern);
    }
    return text;
  }

  private static String text(JsonNode object, String name) {
    return field(object, name).asString();
  }

  private static long number(JsonNode object, String name) {
    JsonNode value = field(object, name);
    if (!value.canConvertToExactIntegral() || !value.canConvertToLong() || value.asLong() < 0) {
      throw new IllegalArgumentException(name + " is not a non-negative integer: " + value);
    }
    return value.asLong();
  }

  private static JsonNode field(JsonNode object, String name) {
    JsonNode value = object.get(name);
    if (value == null || value.isNull()) {
      throw new IllegalArgumentException("'" + name + "' is missing");
    }
    return value;
  }
}
