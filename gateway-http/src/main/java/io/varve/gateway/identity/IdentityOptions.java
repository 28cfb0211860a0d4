package io.varve.gateway.identity;

import com.google.auto.value.AutoBuilder;
import io.varve.sources.LogNames;
import io.varve.sources.ShareRecords;
import io.varve.sources.SourcePrefixes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Authentication settings. Gateways of a cluster accept each other's tokens if they share the
 * audience and signing keys. Immutable.
 *
 * @param mode whether callers must authenticate
 * @param audience the audience of tokens and signatures: 1 to 200 printable ASCII characters
 *     without spaces. It should differ between clusters
 * @param signingKeys the {@link SigningKeys} file; required for {@link IdentityMode#KEYS}
 * @param createSigningKeys whether to create that file if it is missing
 * @param tokenLifetime how long a token is valid, in whole seconds
 * @param challengeLifetime how long a challenge is valid, in whole seconds
 * @param selfRegistration whether unknown keys may register themselves
 * @param defaultGrants the grants of clients that have no explicit ones; {@code {client}} expands
 *     to the client's id. Other grants inherit its types and tag names
 * @param secureCookie when the cookie is marked {@code Secure}
 * @param issuers the trusted identity providers
 * @param administrators ids of the clients that may use the administrative HTTP routes, such as
 *     grant and revoke
 * @param shareable the source prefixes under which shares count
 */
public record IdentityOptions(
    IdentityMode mode,
    String audience,
    Optional<Path> signingKeys,
    boolean createSigningKeys,
    Duration tokenLifetime,
    Duration challengeLifetime,
    boolean selfRegistration,
    Grants defaultGrants,
    SecureCookie secureCookie,
    List<Issuer> issuers,
    Set<String> administrators,
    List<String> shareable) {

  /** The maximum token lifetime. */
  public static final Duration MAX_TOKEN_LIFETIME = Duration.ofHours(24);

  private static final int MAX_AUDIENCE = 200;

  public IdentityOptions {
    if (audience.isEmpty()
        || audience.length() > MAX_AUDIENCE
        || !audience.chars().allMatch(c -> c > ' ' && c < 0x7f)) {
      throw new IllegalArgumentException(
          "audience must be 1 to " + MAX_AUDIENCE + " printable ASCII characters without spaces");
    }
    if (mode == IdentityMode.KEYS && signingKeys.isEmpty()) {
      throw new IllegalArgumentException(
          "signingKeys must name a file when mode is 'keys': create one with 'varve token"
              + " keygen --out FILE'");
    }
    issuers = List.copyOf(issuers);
    administrators = Set.copyOf(administrators);
    shareable = List.copyOf(shareable);
    shareable.forEach(IdentityOptions::requireShareable);
    requireApart(issuers);
    if (mode == IdentityMode.OPEN && !issuers.isEmpty()) {
      throw new IllegalArgumentException("issuers need the mode 'keys'");
    }
    if (mode == IdentityMode.KEYS) {
      requireLists(selfRegistration, defaultGrants, issuers);
    }
  }

  /**
   * Returns the defaults for key authentication.
   *
   * @param signingKeys the file of token signing keys
   */
  public static IdentityOptions keys(Path signingKeys) {
    return defaults(IdentityMode.KEYS, Optional.of(signingKeys));
  }

  /** Returns options that disable authentication and authorization. */
  public static IdentityOptions open() {
    return defaults(IdentityMode.OPEN, Optional.empty());
  }

  private static IdentityOptions defaults(IdentityMode mode, Optional<Path> signingKeys) {
    return new AutoBuilder_IdentityOptions_Builder()
        .mode(mode)
        .audience("varve")
        .signingKeys(signingKeys)
        .createSigningKeys(false)
        .tokenLifetime(Duration.ofMinutes(15))
        .challengeLifetime(Duration.ofSeconds(60))
        .selfRegistration(false)
        .defaultGrants(
            new Grants(
                List.of("clients/" + Grants.CLIENT + "/"),
                List.of("clients/" + Grants.CLIENT + "/")))
        .secureCookie(SecureCookie.OVER_TLS)
        .issuers(List.of())
        .administrators(Set.of())
        .shareable(List.of())
        .build();
  }

  public Builder toBuilder() {
    return new AutoBuilder_IdentityOptions_Builder(this);
  }

  /** Returns a copy in which grants that name no log apply to the gateway's main log. */
  IdentityOptions before(String ownLog) {
    if (LogNames.isDefault(ownLog)) {
      return this;
    }
    List<String> own = List.of(ownLog);
    return toBuilder()
        .defaultGrants(defaultGrants.logs().isEmpty() ? defaultGrants.in(own) : defaultGrants)
        .issuers(
            issuers.stream()
                .map(issuer ->
                    issuer.logs().templates().isEmpty() ? issuer.in(new ClaimLogs(own)) : issuer)
                .toList())
        .build();
  }

  /**
   * Completes a client's grants with their types and tag names. Those of a user are the issuer's
   * current ones, whatever an earlier login has stored.
   */
  Grants effective(Grants grants, Optional<String> user) {
    return user.flatMap(id -> Issuer.ofUser(issuers, id))
        .map(issuer -> grants.allowing(issuer.appendTypes(), issuer.appendTags()))
        .orElse(grants)
        .inheriting(defaultGrants);
  }

  private static void requireLists(
      boolean selfRegistration, Grants defaults, List<Issuer> issuers) {
    if (defaults.hasBothLists()) {
      return;
    }
    if (selfRegistration) {
      throw listsMissing("selfRegistration needs appendTypes and appendTags", "'identity'");
    }
    if (!defaults.appendTypes().isEmpty() || !defaults.appendTags().isEmpty()) {
      throw listsMissing("appendTypes and appendTags must be set together", "'identity'");
    }
    for (Issuer issuer : issuers) {
      if (issuer.appendTypes().isEmpty() || issuer.appendTags().isEmpty()) {
        throw listsMissing(
            "the issuer " + issuer.url() + " needs appendTypes and appendTags",
            "that issuer, or under 'identity'");
      }
    }
  }

  private static IllegalArgumentException listsMissing(String problem, String where) {
    return new IllegalArgumentException(
        """
        %s. List all event types and tag names that devices write, under %s:
          appendTypes: NoteWritten,till.*
          appendTags: none
        'none' allows none, and '*' allows any, including those that your services rely on. \
        The lists under 'identity' also apply to every stored grant that has none of its own\
        """
            .formatted(problem, where));
  }

  private static void requireShareable(String prefix) {
    Optional<String> why =
        prefix.contains("{")
            ? Optional.of("a shared prefix has no placeholders")
            : ShareRecords.whyUnshareable(prefix);
    if (why.isPresent()) {
      throw new IllegalArgumentException(why.get() + ": '" + prefix + "'");
    }
    SourcePrefixes.requireSeparator(prefix);
  }

  private static void requireApart(List<Issuer> issuers) {
    for (Issuer one : issuers) {
      if (issuers.stream()
              .filter(other ->
                  other.url().equals(one.url()) || overlap(one.userPrefix(), other.userPrefix()))
              .count()
          > 1) {
        throw new IllegalArgumentException(
            one.url()
                + " must be listed only once, and its userPrefix must not be a prefix of another"
                + " issuer's. Change only that of a new issuer: revocations and shares name users"
                + " with their prefix");
      }
    }
  }

  /** One issuer may have no prefix, so that a second can be added without renaming its users. */
  private static boolean overlap(String prefix, String other) {
    return prefix.isEmpty() ? other.isEmpty() : other.startsWith(prefix);
  }

  @AutoBuilder
  public interface Builder {
    Builder mode(IdentityMode value);

    Builder audience(String value);

    Builder signingKeys(Optional<Path> value);

    Builder createSigningKeys(boolean value);

    Builder tokenLifetime(Duration value);

    Builder challengeLifetime(Duration value);

    Builder selfRegistration(boolean value);

    Builder defaultGrants(Grants value);

    Builder secureCookie(SecureCookie value);

    Builder issuers(List<Issuer> value);

    Builder administrators(Set<String> value);

    Builder shareable(List<String> value);

    IdentityOptions build();
  }
}
