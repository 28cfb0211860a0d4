package io.varve.gateway.identity;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.stream.Stream;

/**
 * Finds grants through which a claim's value could give users of two issuers the same source. Each
 * issuer chooses its values by itself, so equal ones do not mean the same user or tenant. An
 * overlap that depends on no claim, such as {@code news/} for both, is deliberate.
 */
public final class IssuerOverlap {
  private IssuerOverlap() {}

  /**
   * Returns the issuers, or throws {@link IllegalArgumentException} at the first overlap.
   *
   * @param ownLog the log of the issuers that name none
   */
  public static List<Issuer> requireNone(List<Issuer> issuers, String ownLog) {
    for (int i = 0; i < issuers.size(); i++) {
      for (Issuer later : issuers.subList(i + 1, issuers.size())) {
        for (Grant one : grants(issuers.get(i), ownLog)) {
          for (Grant other : grants(later, ownLog)) {
            if (one.overlapsByClaim(other)) {
              throw new IllegalArgumentException(
                  ("users of two issuers could share sources, depending on {sub} or another claim:"
                          + " %s, and %s. Keep the prefixes that are in use, and begin the other"
                          + " issuer's prefixes or logs with a text of their own, as in"
                          + " partners/{sub}/")
                      .formatted(one.describe(), other.describe()));
            }
          }
        }
      }
    }
    return issuers;
  }

  private static List<Grant> grants(Issuer issuer, String ownLog) {
    List<String> logs =
        issuer.logs().templates().isEmpty() ? List.of(ownLog) : issuer.logs().templates();
    return Stream.concat(issuer.read().templates().stream(), issuer.append().templates().stream())
        .distinct()
        .flatMap(prefix -> logs.stream().map(log -> new Grant(issuer.url(), log, prefix)))
        .toList();
  }

  private record Grant(String issuer, String log, String prefix) {
    boolean overlapsByClaim(Grant other) {
      Overlap logs = overlap(ClaimLogs.asPrefix(log), ClaimLogs.asPrefix(other.log));
      Overlap sources = overlap(prefix, other.prefix);
      return logs != Overlap.NONE
          && sources != Overlap.NONE
          && (logs == Overlap.BY_CLAIM || sources == Overlap.BY_CLAIM);
    }

    String describe() {
      return "%s grants '%s' in the log '%s'".formatted(issuer, prefix, log);
    }
  }

  private enum Overlap {
    NONE,
    LITERAL,
    BY_CLAIM
  }

  /** What one character of an expanded template can be. */
  private sealed interface Symbol {}

  private record Literal(int character) implements Symbol {}

  /** One or more characters other than {@code excluded}, which is -1 for a path. */
  private record Claim(int excluded) implements Symbol {}

  /** A character of the client's id, with its index. */
  private record ClientId(int index) implements Symbol {}

  /** How far both templates have matched the same text, and whether a claim supplied some of it. */
  private record State(int left, int right, boolean byClaim) {}

  /** Runs both templates as automata on the same text, until one prefix is complete. */
  private static Overlap overlap(String one, String other) {
    List<Symbol> left = symbols(one);
    List<Symbol> right = symbols(other);
    Set<State> seen = new HashSet<>();
    Deque<State> open = new ArrayDeque<>(List.of(new State(0, 0, false)));
    Overlap found = Overlap.NONE;
    while (!open.isEmpty()) {
      State at = open.pop();
      if (at.left == left.size() || at.right == right.size()) {
        if (at.byClaim) {
          return Overlap.BY_CLAIM;
        }
        found = Overlap.LITERAL;
      } else if (seen.add(at) && canBeEqual(left.get(at.left), right.get(at.right))) {
        boolean leftRepeats = left.get(at.left) instanceof Claim;
        boolean rightRepeats = right.get(at.right) instanceof Claim;
        open.push(new State(at.left + 1, at.right + 1, at.byClaim || leftRepeats || rightRepeats));
        if (leftRepeats) {
          open.push(new State(at.left, at.right + 1, true));
        }
        if (rightRepeats) {
          open.push(new State(at.left + 1, at.right, true));
        }
      }
    }
    return found;
  }

  private static boolean canBeEqual(Symbol one, Symbol other) {
    return switch (one) {
      case Literal(int character) ->
          switch (other) {
            case Literal literal -> literal.character == character;
            case Claim claim -> claim.excluded != character;
            case ClientId _ ->
                Character.isLetterOrDigit(character) || character == '-' || character == '_';
          };
      // A client belongs to one user, so two ids in the same place differ.
      case ClientId _ when other instanceof ClientId -> !one.equals(other);
      case Claim _, ClientId _ -> !(other instanceof Literal) || canBeEqual(other, one);
    };
  }

  private static List<Symbol> symbols(String template) {
    List<Symbol> symbols = new ArrayList<>();
    if (template.equals(Grants.EVERYTHING)) {
      return symbols;
    }
    Matcher claim = ClaimPrefixes.CLAIM.matcher(template);
    int at = 0;
    while (at < template.length()) {
      if (claim.region(at, template.length()).lookingAt()) {
        symbols.add(new Claim("path".equals(claim.group(1)) ? -1 : claim.group(3).codePointAt(0)));
        at = claim.start(3);
      } else if (template.startsWith(Grants.CLIENT, at)) {
        for (int i = 0; i < ClientKey.ID_CHARACTERS; i++) {
          symbols.add(new ClientId(i));
        }
        at += Grants.CLIENT.length();
      } else {
        symbols.add(new Literal(template.codePointAt(at)));
        at = template.offsetByCodePoints(at, 1);
      }
    }
    return symbols;
  }
}
