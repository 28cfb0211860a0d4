package io.varve.client.internal.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.varve.client.internal.text.Names;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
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

/** JSON helpers shared by this package. Thread-safe. */
public final class Json {

  static final JsonFactory FACTORY = new JsonFactory();

  private static final JsonMapper STRICT =
      JsonMapper.builder()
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
    try (JsonParser in = FACTORY.createParser(json);
        JsonGenerator out = FACTORY.createGenerator(text)) {
      if (in.nextToken() == null) {
        throw new JsonSyntaxException("there is no JSON value");
      }
      copyValue(in, out);
      if (in.nextToken() != null) {
        throw new JsonSyntaxException(
            "unexpected content after the JSON value" + place(in.currentTokenLocation()));
      }
    } catch (JsonProcessingException e) {
      throw new JsonSyntaxException(mistake(e));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return encodable(text.toString());
  }

  /** Copies the current value, leaving the parser at its last token. Numbers keep their digits. */
  static void copyValue(JsonParser in, JsonGenerator out) throws IOException {
    int depth = 0;
    while (true) {
      JsonToken token = in.currentToken();
      if (token == null) {
        throw new JsonSyntaxException("the JSON value ends too early");
      }
      if (token.isNumeric()) {
        out.writeNumber(in.getText());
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
    } catch (JsonProcessingException e) {
      throw new JsonSyntaxException(mistake(e));
    }
  }

  /** Describes a parse error and its location. */
  static String mistake(JsonProcessingException mistake) {
    String what = PARSER_MESSAGE_SUFFIX.matcher(mistake.getOriginalMessage()).replaceFirst("");
    return what + place(mistake.getLocation());
  }

  private static String place(@Nullable JsonLocation place) {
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
    try (JsonGenerator out = FACTORY.createGenerator(text)) {
      writing.to(out);
    } catch (JsonProcessingException e) {
      throw new JsonSyntaxException(mistake(e));
    } catch (IOException e) {
      // A StringWriter does not fail.
      throw new UncheckedIOException(e);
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
    try (JsonParser in = FACTORY.createParser(json)) {
      while (in.nextToken() != null) {
        if (in.getParsingContext().getNestingDepth() > levels) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static void label(JsonGenerator out, String name, String value) throws IOException {
    if (!value.isEmpty()) {
      out.writeStringField(name, value);
    }
  }

  static void labels(JsonGenerator out, String name, Iterable<String> values) throws IOException {
    if (values.iterator().hasNext()) {
      out.writeArrayFieldStart(name);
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
    void to(JsonGenerator out) throws IOException;
  }

  /** Writes a field whose value is an array of strings. */
  public static void writeTexts(JsonGenerator out, String name, List<String> texts)
      throws IOException {
    out.writeFieldName(name);
    out.writeArray(texts.toArray(String[]::new), 0, texts.size());
  }
}
