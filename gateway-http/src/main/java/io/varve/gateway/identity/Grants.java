package io.varve.gateway.identity;

import io.varve.gateway.http.AllowList;
import io.varve.gateway.http.Permissions;
import io.varve.sources.Intents;
import io.varve.sources.LogNames;
import io.varve.sources.SystemSource;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/**
 * A client's permissions, as source prefixes that it may read and append to. {@code *} alone
 * matches every source, and {@code {client}} expands to the client's id. Prefixes match literally,
 * since sources are names, not paths. Immutable.
 *
 * <p>No grant allows appending to {@linkplain SystemSource system sources}, and reading them
 * requires {@code *}. A client's own intents and verdicts are the exceptions. Each list has at most
 * {@value #MAX_PREFIXES} entries.
 *
 * @param read prefixes of readable sources
 * @param append prefixes of writable sources
 * @param appendTypes the event types that may be appended, as an {@link AllowList}. If empty, the
 *     gateway's
 * @param appendTags the names of the tags and labels that events may have, as an {@link AllowList}.
 *     If empty, the gateway's
 * @param logs the logs that the grants apply to: names, prefixes ending in {@code .}, {@code -} or
 *     {@code _}, or {@code *} for all. If empty, the default log
 */
public record Grants(
    List<String> read,
    List<String> append,
    List<String> appendTypes,
    List<String> appendTags,
    List<String> logs)
    implements Permissions {

  /** The wildcard that matches every source. */
  public static final String EVERYTHING = "*";

  /** The placeholder for the client's id in a prefix. */
  public static final String CLIENT = "{client}";

  /** The maximum number of entries per list. */
  public static final int MAX_PREFIXES = 1_000;

  /** The maximum UTF-8 length of a prefix with {@link #CLIENT} expanded; the same as for names. */
  public static final int MAX_PREFIX_BYTES = 512;

  public Grants {
    read = checked(read, "read");
    append = checked(append, "append");
    appendTypes = checkedNames(appendTypes, "event types");
    appendTags = checkedTags(appendTags);
    logs = List.copyOf(logs);
    if (logs.size() > MAX_PREFIXES
        || !logs.stream().allMatch(log -> log.equals(EVERYTHING) || LogNames.isName(log))) {
      throw new IllegalArgumentException(
          "grants may name at most "
              + MAX_PREFIXES
              + " logs, each as "
              + LogNames.RULE
              + ", or as '*' alone; a name that ends in '.', '-' or '_' is a prefix");
    }
  }

  /** Creates grants for the default log, with the gateway's types and tag names. */
  public Grants(List<String> read, List<String> append) {
    this(read, append, List.of(), List.of(), List.of());
  }

  /** Returns grants for every source, type and tag in the default log. */
  public static Grants everything() {
    return new Grants(List.of(EVERYTHING), List.of(EVERYTHING)).allowingAny();
  }

  /** Returns a copy with {@code {client}} expanded to the given id. */
  public Grants of(String clientId) {
    return new Grants(
        filled(read, clientId), filled(append, clientId), appendTypes, appendTags, logs);
  }

  /** Returns a copy that applies to the given logs. */
  public Grants in(List<String> others) {
    return new Grants(read, append, appendTypes, appendTags, others);
  }

  /** Returns a copy with the given event types and tag names. */
  public Grants allowing(List<String> types, List<String> tags) {
    return new Grants(read, append, types, tags, logs);
  }

  /** Returns a copy that allows every event type and tag. */
  public Grants allowingAny() {
    return allowing(List.of(EVERYTHING), List.of(EVERYTHING));
  }

  /** Returns a copy that takes the types and tag names that it does not list from the defaults. */
  Grants inheriting(Grants defaults) {
    return allowing(
        appendTypes.isEmpty() ? defaults.appendTypes : appendTypes,
        appendTags.isEmpty() ? defaults.appendTags : appendTags);
  }

  boolean hasBothLists() {
    return !appendTypes.isEmpty() && !appendTags.isEmpty();
  }

  @Override
  public boolean mayUse(String log) {
    return LogNames.include(usableLogs(), log);
  }

  @Override
  public List<String> usableLogs() {
    if (logs.isEmpty()) {
      return List.of(LogNames.DEFAULT);
    }
    return logs.contains(EVERYTHING) ? List.of("") : logs;
  }

  @Override
  public boolean mayRead(String source) {
    return mayReadEverything() || (!SystemSource.isReserved(source) && covers(read, source));
  }

  @Override
  public boolean mayAppend(String source) {
    return !SystemSource.isReserved(source) && covers(append, source);
  }

  @Override
  public boolean mayIntend(String clientId) {
    return append.contains(EVERYTHING)
        || append.stream()
            .anyMatch(
                prefix -> Intents.areIn(prefix) && (Intents.SOURCES + clientId).startsWith(prefix));
  }

  /** Estimates the heap size in bytes. */
  int weight() {
    return Stream.of(read, append, appendTypes, appendTags, logs)
        .flatMap(List::stream)
        .mapToInt(name -> 48 + name.length())
        .sum();
  }

  @Override
  public boolean mayReadEverything() {
    return read.contains(EVERYTHING);
  }

  @Override
  public boolean mayReadPrefix(String prefix) {
    return mayReadEverything()
        || (!SystemSource.mayBeginWith(prefix) && read.stream().anyMatch(prefix::startsWith));
  }

  private static boolean covers(List<String> prefixes, String source) {
    return prefixes.stream().anyMatch(p -> p.equals(EVERYTHING) || source.startsWith(p));
  }

  private static List<String> filled(List<String> prefixes, String clientId) {
    return prefixes.stream().map(prefix -> prefix.replace(CLIENT, clientId)).toList();
  }

  private static List<String> checkedTags(List<String> names) {
    for (String name : names) {
      if (name.contains(":")) {
        throw new IllegalArgumentException(
            "a tag's name ends before its colon: write '%s' rather than '%s'"
                .formatted(AllowList.nameOfTag(name), name));
      }
    }
    return checkedNames(names, "tag names");
  }

  private static List<String> checkedNames(List<String> names, String kind) {
    if (names.size() > MAX_PREFIXES
        || names.stream()
            .anyMatch(name ->
                name.isEmpty()
                    || name.getBytes(StandardCharsets.UTF_8).length > MAX_PREFIX_BYTES)) {
      throw new IllegalArgumentException(
          "grants may name at most %s %s, each of 1 to %s bytes"
              .formatted(MAX_PREFIXES, kind, MAX_PREFIX_BYTES));
    }
    return List.copyOf(names);
  }

  private static List<String> checked(List<String> prefixes, String kind) {
    if (prefixes.size() > MAX_PREFIXES) {
      throw new IllegalArgumentException(
          "grants may name at most "
              + MAX_PREFIXES
              + " prefixes to "
              + kind
              + ", got "
              + prefixes.size());
    }
    for (String prefix : prefixes) {
      check(prefix, kind);
    }
    return List.copyOf(prefixes);
  }

  private static void check(String prefix, String kind) {
    if (prefix.isEmpty()) {
      throw new IllegalArgumentException(
          "an empty prefix would grant "
              + kind
              + " access to everything: write "
              + EVERYTHING
              + " if that is intended");
    }
    if (prefix.endsWith(EVERYTHING) && !prefix.equals(EVERYTHING)) {
      throw new IllegalArgumentException(
          "a prefix to "
              + kind
              + " needs no wildcard: write '"
              + prefix.substring(0, prefix.length() - EVERYTHING.length())
              + "' rather than '"
              + prefix
              + "'");
    }
    int bytes =
        prefix
            .replace(CLIENT, "x".repeat(ClientKey.ID_CHARACTERS))
            .getBytes(StandardCharsets.UTF_8)
            .length;
    if (bytes > MAX_PREFIX_BYTES) {
      throw new IllegalArgumentException(
          "a prefix to "
              + kind
              + " must be at most "
              + MAX_PREFIX_BYTES
              + " bytes of UTF-8 with "
              + CLIENT
              + " replaced by a client id, got "
              + bytes);
    }
  }
}
