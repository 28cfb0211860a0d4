package io.varve.gateway.http;

import io.varve.client.Share;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The shares of one user or client that count at this gateway. Immutable.
 *
 * @param prefixes all shared prefixes, also those that another covers
 * @param truncated whether it has more than {@link #MAX}, which do not count
 * @param digest equal at all gateways for equal shares
 */
public record HeldShares(
    List<String> prefixes, PrefixSet read, PrefixSet append, boolean truncated, String digest) {
  public static final int MAX = 10_000;

  public static HeldShares of(List<Share> all) {
    List<Share> shares = all.subList(0, Math.min(MAX, all.size()));
    List<String> prefixes = shares.stream().map(Share::prefix).toList();
    List<String> append =
        shares.stream().filter(share -> share.access().mayAppend()).map(Share::prefix).toList();
    return new HeldShares(
        prefixes,
        new PrefixSet(prefixes),
        new PrefixSet(append),
        all.size() > MAX,
        digest(List.of(prefixes, append)));
  }

  static String digest(List<List<String>> lists) {
    String text =
        lists.stream().map(names -> String.join("\0", names)).collect(Collectors.joining("\0\0"));
    return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).toString();
  }

  /** Estimates the heap size in bytes, with that of a cache entry. */
  public int weight() {
    return 512 + prefixes.stream().mapToInt(prefix -> 60 + prefix.length()).sum();
  }
}
