package io.varve.client.localfirst;

import io.varve.client.Share;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A client's access to the buffer's log, as a gateway last reported it. Immutable.
 *
 * @param read the source prefixes that its grants let it read; {@code *} means all sources
 * @param append the source prefixes that its grants let it append to; {@code *} means all sources
 * @param shares its access to each shared prefix, sorted by prefix. Shares add to the grants
 */
public record LocalGrants(
    List<String> read, List<String> append, Map<String, Share.Access> shares) {
  public LocalGrants {
    read = List.copyOf(read);
    append = List.copyOf(append);
    shares = Collections.unmodifiableMap(new TreeMap<>(shares));
  }

  boolean mayRead(String source) {
    return covers(read, source) || shares.keySet().stream().anyMatch(source::startsWith);
  }

  boolean isWriteOnly(String source) {
    return covers(append, source) && !mayRead(source);
  }

  private static boolean covers(List<String> prefixes, String source) {
    return prefixes.contains("*") || prefixes.stream().anyMatch(source::startsWith);
  }
}
