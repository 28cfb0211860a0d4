package io.varve.node.records;

import com.google.protobuf.ByteString;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The JSON payloads of system records. Its mapper is created at the first use, not at every start.
 */
public final class RecordJson {

  public static final String CONTENT_TYPE = "application/json";

  /** Nests as deeply as the clients do; Jackson's default is 500 levels. */
  public static final JsonMapper MAPPER =
      JsonMapper.builder(
              JsonFactory.builder()
                  .streamReadConstraints(
                      StreamReadConstraints.builder().maxNestingDepth(1_000).build())
                  .build())
          .disable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  private RecordJson() {}

  public static JsonNode read(ByteString data) {
    return MAPPER.readTree(data.newInput());
  }

  public static ObjectNode object() {
    return MAPPER.createObjectNode();
  }

  public static ByteString bytes(JsonNode json) {
    return ByteString.copyFromUtf8(json.toString());
  }
}
