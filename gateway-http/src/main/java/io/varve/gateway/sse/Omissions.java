package io.varve.gateway.sse;

import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Query;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The events and payloads that one client asked to omit. Unlike a {@link FeedSelection}, omissions
 * do not affect reads, so streams that differ only here share a feed and its frames.
 *
 * @param parts the keys wanted from each source and prefix; empty if all are wanted
 * @param own the buffer whose payloads the client already has
 */
record Omissions(List<Part> parts, Optional<Own> own) {

  /** Smaller payloads are always sent, since omitting them saves almost nothing. */
  static final int MIN_PAYLOAD_BYTES = 64;

  /** The keys that begin with {@code keyPrefix} in a source, or in all sources of a prefix. */
  record Part(String name, boolean isPrefix, String keyPrefix) {
    boolean has(Frame.Subject event) {
      return (isPrefix ? event.source().startsWith(name) : event.source().equals(name))
          && event.key().startsWith(keyPrefix);
    }
  }

  /** A buffer's events, starting at sequence number {@code from}. */
  record Own(String clientId, String bufferId, long from) {
    boolean has(Frame.Subject event) {
      return event.bufferId().equals(bufferId)
          && event.clientId().equals(clientId)
          && event.clientSeq() >= from;
    }
  }

  /** Parses the omissions for a stream of the given sources and prefixes. */
  static Omissions of(Query query, Set<String> sources, Set<String> prefixes) {
    return new Omissions(parts(query, sources, prefixes), own(query));
  }

  /** Returns the frame to send, possibly without its payload, or empty to skip it. */
  Optional<Frame> apply(Frame frame) {
    if (frame.subject().isEmpty()) {
      return Optional.of(frame);
    }
    Frame.Subject event = frame.subject().get();
    if (!parts.isEmpty() && parts.stream().noneMatch(part -> part.has(event))) {
      return Optional.empty();
    }
    boolean hasIt =
        event.payloadBytes() >= MIN_PAYLOAD_BYTES && own.isPresent() && own.get().has(event);
    return Optional.of(hasIt ? frame.withoutPayload() : frame);
  }

  private static List<Part> parts(Query query, Set<String> sources, Set<String> prefixes) {
    List<String> names = query.all("partOf");
    List<String> keyPrefixes = query.all("keyPrefix");
    if (names.size() != keyPrefixes.size() || names.size() > StreamQuery.MAX_SOURCES) {
      throw ProblemException.invalid(
          "keyPrefix",
          "'partOf' and 'keyPrefix' must come in pairs (limit "
              + StreamQuery.MAX_SOURCES
              + "), got "
              + names.size()
              + " and "
              + keyPrefixes.size());
    }
    if (names.isEmpty()) {
      return List.of();
    }
    List<Part> parts = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      String name = names.get(i);
      if (!sources.contains(name) && !prefixes.contains(name)) {
        throw ProblemException.invalid(
            "partOf",
            "'partOf' must repeat a 'source' or an 'under': '" + Query.shortened(name) + "'");
      }
      parts.add(new Part(name, prefixes.contains(name), keyPrefixes.get(i)));
    }
    Stream.concat(sources.stream(), prefixes.stream())
        .filter(name -> !names.contains(name))
        .forEach(name -> parts.add(new Part(name, prefixes.contains(name), "")));
    return List.copyOf(parts);
  }

  private static Optional<Own> own(Query query) {
    if (Stream.of("ownClient", "ownBuffer", "ownFrom").noneMatch(query::has)) {
      return Optional.empty();
    }
    return Optional.of(
        new Own(
            query.required("ownClient"),
            query.required("ownBuffer"),
            query.number("ownFrom", 1, Long.MAX_VALUE).orElse(1)));
  }
}
