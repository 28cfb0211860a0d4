package io.varve.statemachine.validation;

import static io.varve.statemachine.validation.AppendStructure.refused;

import io.varve.proto.v1.ErasedFields;
import io.varve.proto.v1.FieldMatch;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.IndexDefinition;
import io.varve.proto.v1.IndexField;
import io.varve.sources.FieldFilters;
import io.varve.sources.SystemSource;
import io.varve.statemachine.AppendOutcome.Refused;
import io.varve.statemachine.fields.FieldValues;
import io.varve.statemachine.fields.Redaction;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.regex.Pattern;

/**
 * Checks index definitions, and the fields of filters. The limits are part of the storage format.
 */
public final class FieldStructure {
  private static final int MAX_FIELDS = 16;
  private static final int MAX_TYPES = 64;
  private static final int MAX_DEFINITION_BYTES = 8 << 10;
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");
  private static final Pattern INVALID_POINTER = Pattern.compile("^[^/]|~(?![01])");

  private FieldStructure() {}

  public static Optional<Refused> check(IndexDefinition definition) {
    return checkName(definition.getName(), "definition.name")
        .or(() ->
            checkEach(
                definition.getFieldsList(),
                "definition.fields",
                MAX_FIELDS,
                FieldStructure::checkField))
        .or(() ->
            definition.getSerializedSize() <= MAX_DEFINITION_BYTES
                ? Optional.empty()
                : refused(
                    "definition",
                    definition.getSerializedSize()
                        + " bytes, at most "
                        + MAX_DEFINITION_BYTES
                        + " are allowed"));
  }

  public static Optional<Refused> check(ErasedFields fields) {
    if (fields.getDataCount() + fields.getMetadataCount() + fields.getTagNamesCount() == 0) {
      return refused("fields", "at least one pointer or tag name is required");
    }
    return checkErased(fields.getDataList(), "fields.data", FieldStructure::checkErasedPointer)
        .or(() ->
            checkErased(
                fields.getMetadataList(), "fields.metadata", FieldStructure::checkErasedMetadata))
        .or(() ->
            checkErased(
                fields.getTagNamesList(), "fields.tag_names", FieldStructure::checkTagName));
  }

  private static Optional<Refused> checkErased(
      List<String> entries, String path, BiFunction<String, String, Optional<Refused>> check) {
    return entries.isEmpty()
        ? Optional.empty()
        : checkEach(entries, path, Redaction.MAX_FIELDS, check);
  }

  private static Optional<Refused> checkErasedPointer(String pointer, String path) {
    return checkText(pointer, path).or(() -> checkPointer(pointer, path));
  }

  /** No reader could decode an event whose generation is null, and that cannot be undone. */
  private static Optional<Refused> checkErasedMetadata(String pointer, String path) {
    return pointer.equals("/*") || pointer.equals("/eventGeneration")
        ? refused(path, "it would erase eventGeneration, which readers need; name each field")
        : checkErasedPointer(pointer, path);
  }

  /** A whole tag may be personal, and the notice would keep it. */
  private static Optional<Refused> checkTagName(String name, String path) {
    return name.indexOf(':') >= 0 || SystemSource.isReserved(name)
        ? refused(
            path, "a tag name is the part before the ':', such as email, and is no system tag's")
        : checkText(name, path);
  }

  public static Optional<Refused> check(List<FieldMatch> fields, String path) {
    return checkEach(
        fields,
        path,
        MAX_FIELDS,
        (field, at) ->
            checkName(field.getIndex(), at + ".index")
                .or(() -> checkText(field.getValue(), at + ".value")));
  }

  public static Optional<Refused> checkName(String name, String path) {
    return NAME.matcher(name).matches()
        ? Optional.empty()
        : refused(
            path,
            "an index name must have 1 to 64 characters of A-Za-z0-9._-, and start with a letter or digit");
  }

  /** Checks that fields occur only in a wrapper that released nodes reject. */
  static Optional<Refused> checkWrapper(Filter filter, String path) {
    if (!filter.hasWithFields()) {
      return FieldFilters.hasFields(filter)
          ? refused(path, "a filter with fields must be sent in with_fields")
          : Optional.empty();
    }
    return filter.getAnyOfCount() > 0
            || filter.hasBroad()
            || filter.hasPrefixed()
            || filter.getWithFields().hasWithFields()
        ? refused(path + ".with_fields", "it must be the filter's only field, and cannot be nested")
        : Optional.empty();
  }

  private static Optional<Refused> checkField(IndexField field, String path) {
    Optional<Refused> place =
        switch (field.getPlaceCase()) {
          case DATA -> checkPointer(field.getData(), path + ".data");
          case METADATA -> checkPointer(field.getMetadata(), path + ".metadata");
          case ID ->
              field.getId()
                  ? Optional.empty()
                  : refused(path + ".id", "it must be true when it is set");
          case PLACE_NOT_SET -> refused(path, "one of data, metadata and id must be set");
        };
    return place.isPresent() || field.getTypesCount() == 0
        ? place
        : checkEach(field.getTypesList(), path + ".types", MAX_TYPES, FieldStructure::checkType);
  }

  private static Optional<Refused> checkType(String type, String path) {
    return SystemSource.isReserved(type)
        ? refused(path, "an index cannot name a system type")
        : checkText(type, path);
  }

  private static Optional<Refused> checkPointer(String pointer, String path) {
    if (INVALID_POINTER.matcher(pointer).find()) {
      return refused(
          path,
          "a JSON pointer starts with '/', as in /customer/email, and has '~' only in ~0 and ~1");
    }
    return pointer.isEmpty() ? Optional.empty() : checkText(pointer, path);
  }

  private static Optional<Refused> checkText(String text, String path) {
    return FieldValues.isValue(text)
        ? Optional.empty()
        : refused(
            path,
            text.getBytes(StandardCharsets.UTF_8).length
                + " bytes; expected 1 to "
                + FieldValues.MAX_BYTES
                + " without NUL");
  }

  private static <T> Optional<Refused> checkEach(
      List<T> entries, String path, int max, BiFunction<T, String, Optional<Refused>> check) {
    Optional<Refused> refused =
        entries.isEmpty() || entries.size() > max
            ? refused(path, entries.size() + " entries; expected 1 to " + max)
            : Optional.empty();
    for (int i = 0; i < entries.size() && refused.isEmpty(); i++) {
      refused = check.apply(entries.get(i), path + "[" + i + "]");
    }
    return refused;
  }
}
