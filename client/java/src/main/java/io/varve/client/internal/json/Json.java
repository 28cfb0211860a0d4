package io.varve.client.internal.json;

import io.varve.client.internal.text.Names;
import java.io.StringWriter;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.StreamWriteConstraints;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The client's Jackson settings, and JSON helpers. Thread-safe. */
public final class Json {

  /** The nesting that Varve reads and writes. Jackson's default is 500 levels. */
  public static final int MAX_DEPTH = 1_000;

  private static final int MAX_STRING_CHARACTERS = 20_000_000;

  /** Writes characters outside the BMP to bytes as two escapes, as in all stored events. */
  private static final JsonFactory FACTORY =
      JsonFactory.builderWithJackson2Defaults()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxStringLength(MAX_STRING_CHARACTERS)
                  .build())
          .streamWriteConstraints(
              StreamWriteConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
          .build();

  /** Reads the first value of a text, and ignores what follows. */
  public static final JsonMapper MAPPER = mapper().build();

  /** Also rejects duplicate fields and trailing content. */
  public static final JsonMapper STRICT =
      mapper()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  /** Always with microseconds, so that columns align and text sorts as time does. */
  private static final DateTimeFormatter MICROS =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /** Matches the suffixes of Jackson's messages that describe its options and input source. */
  private static final Pattern PARSER_MESSAGE_SUFFIX =
      Pattern.compile("(: enable `|, from `| \\(start marker at ).*", Pattern.DOTALL);

  private Json() {}

  /** Starts a mapper with the settings that stored JSON was written with, which are Jackson 2's. */
  public static JsonMapper.Builder mapper() {
    return JsonMapper.builder(FACTORY).configureForJackson2();
  }

  public static JsonParser parser(String json) {
    return FACTORY.createParser(ObjectReadContext.empty(), json);
  }

  public static JsonParser parser(byte[] json) {
    return FACTORY.createParser(ObjectReadContext.empty(), json);
  }

  public static JsonGenerator generator(Writer text) {
    return FACTORY.createGenerator(ObjectWriteContext.empty(), text);
  }

  /** Returns a single-line JSON object with the fields that {@code fields} writes. */
  public static String object(Writing fields) {
    return text(out -> {
      out.writeStartObject();
      fields.to(out);
      out.writeEndObject();
    });
  }

  /** Formats a time in UTC with microseconds. */
  public static String time(Instant time) {
    return MICROS.format(time);
  }

  /**
   * Minifies JSON, preserving numbers and strings. Returns empty unless the bytes are exactly one
   * JSON value in UTF-8.
   */
  public static Optional<String> compact(ByteBuffer utf8) {
    try {
      String text = StandardCharsets.UTF_8.newDecoder().decode(utf8.duplicate()).toString();
      return Optional.of(compact(text));
    } catch (CharacterCodingException | JsonSyntaxException e) {
      return Optional.empty();
    }
  }

  /**
   * Minifies JSON, preserving numbers and strings.
   *
   * @throws JsonSyntaxException if the text is not exactly one JSON value
   */
  public static String compact(String json) {
    StringWriter text = new StringWriter(json.length());
    try (JsonParser in = parser(json);
        JsonGenerator out = generator(text)) {
      if (in.nextToken() == null) {
        throw new JsonSyntaxException("there is no JSON value");
      }
      copyValue(in, out);
      if (in.nextToken() != null) {
        throw new JsonSyntaxException(
            "unexpected content after the JSON value" + place(in.currentTokenLocation()));
      }
    } catch (JacksonException e) {
      throw new JsonSyntaxException(mistake(e));
    }
    return encodable(text.toString());
  }

  /** Copies the current value, leaving the parser at its last token. Numbers keep their digits. */
  static void copyValue(JsonParser in, JsonGenerator out) {
    int depth = 0;
    while (true) {
      JsonToken token = in.currentToken();
      if (token == null) {
        throw new JsonSyntaxException("the JSON value ends too early");
      }
      if (token.isNumeric()) {
        out.writeNumber(in.getString());
      } else {
        out.copyCurrentEvent(in);
      }
      if (token.isStructStart()) {
        depth++;
      } else if (token.isStructEnd()) {
        depth--;
      }
      if (depth == 0) {
        return;
      }
      in.nextToken();
    }
  }

  /**
   * Parses exactly one JSON value.
   *
   * @throws JsonSyntaxException if the text is malformed or has a duplicate field
   */
  static JsonNode parse(String json) {
    try {
      JsonNode node = STRICT.readTree(json);
      if (node.isMissingNode()) {
        throw new JsonSyntaxException("there is no JSON value");
      }
      return node;
    } catch (JacksonException e) {
      throw new JsonSyntaxException(mistake(e));
    }
  }

  /** Describes a parse error and its location. */
  static String mistake(JacksonException mistake) {
    String what = PARSER_MESSAGE_SUFFIX.matcher(mistake.getOriginalMessage()).replaceFirst("");
    return what + place(mistake.getLocation());
  }

  private static String place(@Nullable TokenStreamLocation place) {
    if (place == null || place.getColumnNr() < 1) {
      return "";
    }
    return " at "
        + (place.getLineNr() > 1 ? "line " + place.getLineNr() + ", " : "")
        + "column "
        + place.getColumnNr();
  }

  /**
   * Returns the output of {@code writing}.
   *
   * @throws JsonSyntaxException if it copies malformed JSON
   */
  static String text(Writing writing) {
    StringWriter text = new StringWriter();
    try (JsonGenerator out = generator(text)) {
      writing.to(out);
    } catch (JacksonException e) {
      throw new JsonSyntaxException(mistake(e));
    }
    return encodable(text.toString());
  }

  /** Escapes unpaired surrogates, which UTF-8 encoding would turn into '?'. */
  private static String encodable(String json) {
    int half = halfSurrogate(json, 0);
    if (half < 0) {
      return json;
    }
    StringBuilder escaped = new StringBuilder();
    int copied = 0;
    for (; half >= 0; half = halfSurrogate(json, copied)) {
      escaped
          .append(json, copied, half)
          .append("\\u")
          .append(HexFormat.of().toHexDigits(json.charAt(half)));
      copied = half + 1;
    }
    return escaped.append(json, copied, json.length()).toString();
  }

  /** Returns the index of the next unpaired surrogate, or -1. */
  public static int halfSurrogate(String text, int from) {
    return Names.indexOfUnpairedSurrogate(text, from);
  }

  /** Whether valid JSON is nested deeper than {@code levels}. */
  static boolean isDeeperThan(String json, int levels) {
    if (json.length() <= 2 * levels) {
      return false;
    }
    try (JsonParser in = parser(json)) {
      while (in.nextToken() != null) {
        if (in.streamReadContext().getNestingDepth() > levels) {
          return true;
        }
      }
      return false;
    }
  }

  static void label(JsonGenerator out, String name, String value) {
    if (!value.isEmpty()) {
      out.writeStringProperty(name, value);
    }
  }

  static void labels(JsonGenerator out, String name, Iterable<String> values) {
    if (values.iterator().hasNext()) {
      out.writeArrayPropertyStart(name);
      for (String value : values) {
        out.writeString(value);
      }
      out.writeEndArray();
    }
  }

  /** A callback that writes JSON. */
  @FunctionalInterface
  public interface Writing {
    /** Writes to the generator. */
    void to(JsonGenerator out);
  }

  /** Writes a field whose value is an array of strings. */
  public static void writeTexts(JsonGenerator out, String name, List<String> texts) {
    out.writeName(name);
    out.writeArray(texts.toArray(String[]::new), 0, texts.size());
  }
}
