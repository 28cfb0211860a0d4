package io.varve.gateway.identity;

import io.varve.sources.LogNames;
import io.varve.sources.ShareRecords;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Authentication settings. Gateways of a cluster accept each other's tokens if they share the
 * audience and signing keys. Immutable.
 *
 * @param mode whether callers must authenticate
 * @param audience the audience of tokens and signatures: 1 to 200 printable ASCII characters
 *     without spaces. It should differ between clusters
 * @param signingKeys the {@link SigningKeys} file; required for {@link IdentityMode#KEYS}
 * @param createSigningKeys whether to create that file if it is missing
 * @param tokenLifetime how long a token is valid, 10 s to 24 h in whole seconds
 * @param challengeLifetime how long a challenge is valid, 5 s to 10 min in whole seconds
 * @param selfRegistration whether unknown keys may register themselves
 * @param defaultGrants the grants of clients that have no explicit ones; {@code {client}} expands
 *     to the client's id
 * @param secureCookie when the cookie is marked {@code Secure}
 * @param issuers the trusted identity providers. Default none
 * @param administrators ids of the clients that may use the administrative HTTP routes, such as
 *     grant and revoke. Default none
 * @param shareable the source prefixes under which shares count. Default none
 * @param tagDevices whether live appends without a user are tagged as coming from a device. Default
 *     false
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
    List<String> shareable,
    boolean tagDevices) {

  /** The maximum token lifetime. */
  public static final Duration MAX_TOKEN_LIFETIME = Duration.ofHours(24);

  private static final Duration MIN_TOKEN_LIFETIME = Duration.ofSeconds(10);
  private static final Duration MAX_CHALLENGE_LIFETIME = Duration.ofMinutes(10);
  private static final Duration MIN_CHALLENGE_LIFETIME = Duration.ofSeconds(5);
  private static final int MAX_AUDIENCE = 200;

  public IdentityOptions {
    Objects.requireNonNull(mode, "mode");
    Objects.requireNonNull(audience, "audience");
    Objects.requireNonNull(signingKeys, "signingKeys");
    Objects.requireNonNull(defaultGrants, "defaultGrants");
    Objects.requireNonNull(secureCookie, "secureCookie");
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
    require(tokenLifetime, "tokenLifetime", MIN_TOKEN_LIFETIME, MAX_TOKEN_LIFETIME);
    require(challengeLifetime, "challengeLifetime", MIN_CHALLENGE_LIFETIME, MAX_CHALLENGE_LIFETIME);
  }

  /** Creates options without issuers, administrators or shares. */
  public IdentityOptions(
      IdentityMode mode,
      String audience,
      Optional<Path> signingKeys,
      boolean createSigningKeys,
      Duration tokenLifetime,
      Duration challengeLifetime,
      boolean selfRegistration,
      Grants defaultGrants,
      SecureCookie secureCookie) {
    this(
        mode,
        audience,
        signingKeys,
        createSigningKeys,
        tokenLifetime,
        challengeLifetime,
        selfRegistration,
        defaultGrants,
        secureCookie,
        List.of(),
        Set.of(),
        List.of(),
        false);
  }

  /**
   * Returns the defaults for key authentication: audience {@code varve}, 15 min tokens, 60 s
   * challenges, no self-registration, and read and append access to {@code clients/{client}/}.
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
    return new IdentityOptions(
        mode,
        "varve",
        signingKeys,
        false,
        Duration.ofMinutes(15),
        Duration.ofSeconds(60),
        false,
        new Grants(
            List.of("clients/" + Grants.CLIENT + "/"), List.of("clients/" + Grants.CLIENT + "/")),
        SecureCookie.OVER_TLS);
  }

  /** Returns a copy with the given audience. */
  public IdentityOptions withAudience(String audience) {
    return with(copy -> copy.audience = audience);
  }

  /** Returns a copy with the given {@link #createSigningKeys}. */
  public IdentityOptions withCreateSigningKeys(boolean create) {
    return with(copy -> copy.createSigningKeys = create);
  }

  /** Returns a copy with the given token lifetime. */
  public IdentityOptions withTokenLifetime(Duration lifetime) {
    return with(copy -> copy.tokenLifetime = lifetime);
  }

  /** Returns a copy with the given challenge lifetime. */
  public IdentityOptions withChallengeLifetime(Duration lifetime) {
    return with(copy -> copy.challengeLifetime = lifetime);
  }

  /** Returns a copy that allows or forbids self-registration. */
  public IdentityOptions withSelfRegistration(boolean allowed) {
    return with(copy -> copy.selfRegistration = allowed);
  }

  /** Returns a copy with the given default grants. */
  public IdentityOptions withDefaultGrants(Grants grants) {
    return with(copy -> copy.defaultGrants = grants);
  }

  /** Returns a copy with the given {@code Secure} cookie policy. */
  public IdentityOptions withSecureCookie(SecureCookie when) {
    return with(copy -> copy.secureCookie = when);
  }

  /** Returns a copy that trusts these issuers. */
  public IdentityOptions withIssuers(List<Issuer> trusted) {
    return with(copy -> copy.issuers = trusted);
  }

  /** Returns a copy in which grants that name no log apply to the gateway's main log. */
  IdentityOptions before(String ownLog) {
    if (LogNames.isDefault(ownLog)) {
      return this;
    }
    List<String> own = List.of(ownLog);
    return withDefaultGrants(defaultGrants.logs().isEmpty() ? defaultGrants.in(own) : defaultGrants)
        .withIssuers(
            issuers.stream()
                .map(
                    issuer ->
                        issuer.logs().templates().isEmpty()
                            ? issuer.in(new ClaimLogs(own))
                            : issuer)
                .toList());
  }

  /** Returns a copy with the given administrators. */
  public IdentityOptions withAdministrators(Set<String> clientIds) {
    return with(copy -> copy.administrators = clientIds);
  }

  /** Returns a copy in which shares count under these prefixes. */
  public IdentityOptions withShareable(List<String> prefixes) {
    return with(copy -> copy.shareable = prefixes);
  }

  /** Returns a copy that tags live appends without a user, or does not. */
  public IdentityOptions withTagDevices(boolean tag) {
    return with(copy -> copy.tagDevices = tag);
  }

  private static void requireShareable(String prefix) {
    Optional<String> why =
        prefix.contains("{")
            ? Optional.of("a shared prefix has no placeholders")
            : ShareRecords.whyUnshareable(prefix);
    if (why.isPresent()) {
      throw new IllegalArgumentException(why.get() + ": '" + prefix + "'");
    }
  }

  private static void requireApart(List<Issuer> issuers) {
    for (Issuer one : issuers) {
      if (issuers.stream()
              .filter(
                  other ->
                      other.url().equals(one.url())
                          || other.userPrefix().startsWith(one.userPrefix()))
              .count()
          > 1) {
        throw new IllegalArgumentException(
            one.url()
                + " must be listed only once, and its userPrefix must not be a prefix of another"
                + " issuer's");
      }
    }
  }

  private static void require(Duration value, String name, Duration min, Duration max) {
    if (value.compareTo(min) < 0 || value.compareTo(max) > 0 || value.toNanosPart() != 0) {
      throw new IllegalArgumentException(
          name
              + " must be "
              + min.toSeconds()
              + " to "
              + max.toSeconds()
              + " whole seconds: "
              + value);
    }
  }

  private IdentityOptions with(Consumer<Copy> change) {
    Copy copy = new Copy(this);
    change.accept(copy);
    return copy.build();
  }

  /** A mutable copy for the {@code with} methods. */
  private static final class Copy {
    private IdentityMode mode;
    private String audience;
    private Optional<Path> signingKeys;
    private boolean createSigningKeys;
    private Duration tokenLifetime;
    private Duration challengeLifetime;
    private boolean selfRegistration;
    private Grants defaultGrants;
    private SecureCookie secureCookie;
    private List<Issuer> issuers;
    private Set<String> administrators;
    private List<String> shareable;
    private boolean tagDevices;

    private Copy(IdentityOptions of) {
      mode = of.mode;
      audience = of.audience;
      signingKeys = of.signingKeys;
      createSigningKeys = of.createSigningKeys;
      tokenLifetime = of.tokenLifetime;
      challengeLifetime = of.challengeLifetime;
      selfRegistration = of.selfRegistration;
      defaultGrants = of.defaultGrants;
      secureCookie = of.secureCookie;
      issuers = of.issuers;
      administrators = of.administrators;
      shareable = of.shareable;
      tagDevices = of.tagDevices;
    }

    private IdentityOptions build() {
      return new IdentityOptions(
          mode,
          audience,
          signingKeys,
          createSigningKeys,
          tokenLifetime,
          challengeLifetime,
          selfRegistration,
          defaultGrants,
          secureCookie,
          issuers,
          administrators,
          shareable,
          tagDevices);
    }
  }
}
