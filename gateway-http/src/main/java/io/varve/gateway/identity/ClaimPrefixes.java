package io.varve.gateway.identity;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Prefixes of sources in which {@code {sub}} and {@code {claim:NAME}} stand for claims of a login.
 *
 * <p>A separator must follow each, and a value that has this separator grants nothing: otherwise
 * user {@code 1} would have the sources of user {@code 12}, and tenant {@code a/b} some of tenant
 * {@code a}.
 *
 * @param templates as {@link Grants} has them otherwise
 */
public record ClaimPrefixes(List<String> templates) {
  private static final Pattern CLAIM =
      Pattern.compile("\\{(?:sub|claim:([^{}]+))}([^\\p{Alnum}{}])");

  public ClaimPrefixes {
    templates = new Grants(templates, List.of()).read();
    for (String template : templates) {
      if (CLAIM.matcher(template).replaceAll("").replace(Grants.CLIENT, "").contains("{")) {
        throw new IllegalArgumentException(
            "'"
                + template
                + "' may have {client}, and {sub} and {claim:NAME} before a separator, as in users/{sub}/");
      }
    }
  }

  /** The prefixes of one login: none for a claim that it lacks, one for each value of a list. */
  List<String> of(Map<String, Object> claims) {
    // One too many, so that Grants refuses them by name.
    return templates.stream()
        .flatMap(template -> filled(template, claims))
        .distinct()
        .limit(Grants.MAX_PREFIXES + 1L)
        .toList();
  }

  private static Stream<String> filled(String template, Map<String, Object> claims) {
    Matcher claim = CLAIM.matcher(template);
    if (!claim.find()) {
      return Stream.of(template);
    }
    Object found = claims.get(Objects.requireNonNullElse(claim.group(1), "sub"));
    Stream<?> values = found instanceof List<?> list ? list.stream() : Stream.ofNullable(found);
    String before = template.substring(0, claim.start());
    String separator = claim.group(2);
    String after = template.substring(claim.end());
    return values
        .filter(value -> value instanceof String || value instanceof Long)
        .map(Object::toString)
        .filter(value -> !value.isEmpty() && !value.contains(separator) && !value.contains("{"))
        .flatMap(value -> filled(after, claims).map(rest -> before + value + separator + rest));
  }
}
