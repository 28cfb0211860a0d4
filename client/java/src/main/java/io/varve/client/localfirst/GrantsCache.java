package io.varve.client.localfirst;

import io.varve.client.localfirst.ResponseParser.TaggedGrants;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/** The last response of {@code /v1/grants}. Written by the store thread, read by any thread. */
final class GrantsCache {

  private final BufferStore store;
  private volatile Optional<TaggedGrants> cached;
  private boolean changed;

  GrantsCache(BufferStore store) {
    this.store = store;
    this.cached = store.grants().flatMap(GrantsCache::parse);
  }

  private static Optional<TaggedGrants> parse(String json) {
    try {
      return Optional.of(ResponseParser.grants(json));
    } catch (GatewayException e) {
      LoggerFactory.getLogger(GrantsCache.class).warn("ignoring unreadable cached grants", e);
      return Optional.empty();
    }
  }

  Optional<LocalGrants> get() {
    return cached.map(TaggedGrants::grants);
  }

  /** Without cached grants, returns a tag that no gateway uses, so that streams report theirs. */
  String tag() {
    return cached.map(TaggedGrants::tag).orElse("unknown");
  }

  /** Returns whether the tag has changed. */
  boolean put(TaggedGrants fetched) {
    if (fetched.tag().equals(tag())) {
      return false;
    }
    store.grants(fetched.json());
    cached = Optional.of(fetched);
    changed = true;
    return true;
  }

  /** Returns and clears the changed flag. Store thread only. */
  boolean takeChanged() {
    boolean was = changed;
    changed = false;
    return was;
  }
}
