package io.varve.gateway.identity;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Extracts the token from request headers. */
final class Credentials {

  /** The cookie that holds a token. */
  static final String COOKIE = "varve_token";

  /** RFC 6750, section 2.1. */
  private static final Pattern BEARER = Pattern.compile("(?i:bearer) +([A-Za-z0-9._~+/-]+=*)");

  private Credentials() {}

  /**
   * Returns the token from the {@code Authorization} header or the cookie. To prevent CSRF, only
   * GET and HEAD may use the cookie. The header takes precedence, because tabs share the cookie but
   * have their own tokens.
   *
   * @return empty if there is neither
   * @throws ProblemException 400 for several headers or conflicting cookies, 401 if the header
   *     holds no bearer token
   */
  static Optional<String> token(RequestHeaders headers) {
    return bearer(headers)
        .or(() -> changesNothing(headers.method()) ? cookie(headers) : Optional.empty());
  }

  /** Returns the error for a request without a token. */
  static ProblemException missing(RequestHeaders headers) {
    boolean onlyCookie =
        !changesNothing(headers.method()) && headers.contains(HttpHeaderNames.COOKIE);
    return new ProblemException(
        Problem.of(
            ProblemCode.UNAUTHENTICATED,
            "send 'Authorization: Bearer TOKEN'"
                + (onlyCookie
                    ? ": the cookie is only accepted for GET and HEAD"
                    : "; 'varve token get' prints a token"),
            "Authorization"));
  }

  private static boolean changesNothing(HttpMethod method) {
    return method == HttpMethod.GET || method == HttpMethod.HEAD;
  }

  private static Optional<String> bearer(RequestHeaders headers) {
    List<String> values = headers.getAll(HttpHeaderNames.AUTHORIZATION);
    if (values.isEmpty()) {
      return Optional.empty();
    }
    if (values.size() > 1) {
      throw new ProblemException(
          Problem.invalid("Authorization", "duplicate Authorization header"));
    }
    Matcher matcher = BEARER.matcher(values.get(0));
    if (!matcher.matches()) {
      throw new ProblemException(
          Problem.of(
              ProblemCode.UNAUTHENTICATED,
              "the Authorization header must be 'Bearer TOKEN'; 'varve token get' prints a token",
              "Authorization"));
    }
    return Optional.of(matcher.group(1));
  }

  private static Optional<String> cookie(RequestHeaders headers) {
    TreeSet<String> tokens = new TreeSet<>();
    for (String header : headers.getAll(HttpHeaderNames.COOKIE)) {
      for (String pair : header.split(";", -1)) {
        int equals = pair.indexOf('=');
        if (equals > 0 && pair.substring(0, equals).strip().equals(COOKIE)) {
          tokens.add(pair.substring(equals + 1).strip());
        }
      }
    }
    tokens.remove(""); // A cookie that was cleared.
    if (tokens.size() > 1) {
      throw new ProblemException(
          Problem.invalid(
              "Cookie", "the request has several '" + COOKIE + "' cookies with different values"));
    }
    return tokens.stream().findFirst();
  }
}
