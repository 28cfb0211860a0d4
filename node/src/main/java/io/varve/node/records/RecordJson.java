package io.varve.node.records;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import java.io.IOException;

/**
 * The JSON payloads of system records. Its mapper is created at the first use, not at every start.
 */
public final class RecordJson {

  public static final String CONTENT_TYPE = "application/json";

  private static final ObjectMapper MAPPER = new ObjectMapper();

  private RecordJson() {}

  public static JsonNode read(ByteString data) throws IOException {
    return MAPPER.readTree(data.newInput());
  }

  public static ObjectNode object() {
    return MAPPER.createObjectNode();
  }

  public static ByteString bytes(JsonNode json) {
    return ByteString.copyFromUtf8(json.toString());
  }
}
