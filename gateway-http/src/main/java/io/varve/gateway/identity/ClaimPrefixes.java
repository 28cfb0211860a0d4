package io.varve.gateway.identity;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Prefixes of sources in which {@code {sub}} and {@code {claim:NAME}} stand for claims of a login.
 * A name with dots reaches into objects.
 *
 * <p>A separator must follow each, and a value that has this separator grants nothing: otherwise
 * user {@code 1} would have the sources of user {@code 12}, and tenant {@code a/b} some of tenant
 * {@code a}. {@code {path:NAME}} takes values such as {@code /a/b}, where that is meant.
 *
 * @param templates as {@link Grants} has them otherwise
 */
public record ClaimPrefixes(List<String> templates) {
  private static final Pattern CLAIM =
      Pattern.compile("\\{(?:sub|(claim|path):([^{}]+))}([^\\p{Alnum}{}])");

  public ClaimPrefixes {
    templates = new Grants(templates, List.of()).read();
    for (String template : templates) {
      if (CLAIM.matcher(template).replaceAll("").replace(Grants.CLIENT, "").contains("{")) {
        throw new IllegalArgumentException(
            "'"
                + template
                + "' may have {client}, and {sub}, {claim:NAME} and {path:NAME} before a separator, as in users/{sub}/");
      }
    }
  }

  /**
   * The prefixes of one login: none for a claim that it lacks, one for each value of a list.
   *
   * @param ungranted is told why a claim, or one of its values, gives none
   */
  List<String> of(Map<String, Object> claims, Consumer<String> ungranted) {
    // One too many, so that Grants refuses them by name.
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
                + "' is no text or whole number"
                + (value instanceof Map
                    ? ": name a field of it, as in {claim:" + name + ".id}"
                    : ""));
      } else if (text.isEmpty() || text.contains("{")) {
        ungranted.accept("the claim '" + name + "' has a value that is empty or has a '{'");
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

  /** A name is taken as it is first: claims are often named by URLs, which have dots. */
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
