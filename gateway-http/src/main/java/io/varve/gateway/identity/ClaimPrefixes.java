package io.varve.gateway.identity;

import io.varve.sources.SourcePrefixes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Source prefix templates in which {@code {sub}} and {@code {claim:NAME}} expand to a login's
 * claims. A dotted name selects a nested field.
 *
 * <p>A separator must follow each placeholder, and a value containing that separator grants
 * nothing. Otherwise user {@code 1} could access the sources of user {@code 12}, and tenant {@code
 * a/b} some of tenant {@code a}'s. Use {@code {path:NAME}} for hierarchical values such as {@code
 * /a/b}.
 *
 * @param templates prefixes as in {@link Grants}, with placeholders
 */
public record ClaimPrefixes(List<String> templates) {
  static final Pattern CLAIM =
      Pattern.compile("\\{(?:sub|(claim|path):([^{}]+))}([^\\p{Alnum}{}])");

  public ClaimPrefixes {
    templates = new Grants(templates, List.of()).read();
    for (String template : templates) {
      if (CLAIM.matcher(template).replaceAll("").replace(Grants.CLIENT, "").contains("{")) {
        throw new IllegalArgumentException(
            "'"
                + template
                + "' has an invalid placeholder: use {client}, or {sub}, {claim:NAME} or"
                + " {path:NAME} followed by a separator, as in users/{sub}/");
      }
      SourcePrefixes.requireSeparator(template);
    }
  }

  /**
   * Expands the templates. A missing claim yields no prefix; a list yields one per value.
   *
   * @param ungranted receives the reason for each claim or value that yields no prefix
   */
  List<String> of(Map<String, Object> claims, Consumer<String> ungranted) {
    // Keep one more than the limit, so that Grants reports the overflow.
    return templates.stream()
        .flatMap(template -> filled(template, claims, ungranted))
        .distinct()
        .limit(Grants.MAX_PREFIXES + 1L)
        .toList();
  }

  private static Stream<String> filled(
      String template, Map<String, Object> claims, Consumer<String> ungranted) {
    Matcher claim = CLAIM.matcher(template);
    if (!claim.find()) {
      return Stream.of(template);
    }
    String name = Objects.requireNonNullElse(claim.group(2), "sub");
    boolean path = "path".equals(claim.group(1));
    String before = template.substring(0, claim.start());
    String separator = claim.group(3);
    String after = template.substring(claim.end());
    List<?> values = values(claims, name).toList();
    if (values.isEmpty()) {
      // Entra ID sends a link in place of more than 200 groups.
      boolean elsewhere =
          claims.get("_claim_names") instanceof Map<?, ?> names && names.containsKey(name);
      ungranted.accept(
          "the claim '"
              + name
              + "' "
              + (elsewhere
                  ? "has too many values for the issuer to put into a token"
                  : "is missing or empty"));
    }
    List<String> parts = new ArrayList<>();
    for (Object value : values) {
      String text =
          path
              ? value.toString().replaceFirst("^" + Pattern.quote(separator), "")
              : value.toString();
      if (!(value instanceof String || value instanceof Long)) {
        ungranted.accept(
            "the claim '"
                + name
                + "' is not a string or an integer"
                + (value instanceof Map
                    ? ": use one of its fields, as in {claim:" + name + ".id}"
                    : ""));
      } else if (text.isEmpty() || text.contains("{")) {
        ungranted.accept("the claim '" + name + "' has a value that is empty or contains '{'");
      } else if (!path && text.contains(separator)) {
        ungranted.accept(
            "the claim '"
                + name
                + "' has a value with the separator '"
                + separator
                + "': if it is a path, write {path:"
                + name
                + "}");
      } else {
        parts.add(before + text + separator);
      }
    }
    List<String> rests = filled(after, claims, ungranted).limit(Grants.MAX_PREFIXES + 1L).toList();
    return parts.stream().flatMap(part -> rests.stream().map(part::concat));
  }

  /** Tries the whole name before splitting it at dots, because claim names are often URLs. */
  private static Stream<?> values(Object within, String name) {
    if (within instanceof List<?> list) {
      return list.stream().filter(Objects::nonNull).flatMap(element -> values(element, name));
    }
    if (!(within instanceof Map<?, ?> object)) {
      return Stream.empty();
    }
    Object found = object.get(name);
    if (found != null) {
      return found instanceof List<?> list
          ? list.stream().filter(Objects::nonNull)
          : Stream.of(found);
    }
    for (int dot = name.lastIndexOf('.'); dot > 0; dot = name.lastIndexOf('.', dot - 1)) {
      Object inner = object.get(name.substring(0, dot));
      if (inner != null) {
        return values(inner, name.substring(dot + 1));
      }
    }
    return Stream.empty();
  }
}
