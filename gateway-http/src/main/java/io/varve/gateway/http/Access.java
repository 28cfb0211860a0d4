package io.varve.gateway.http;

import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.NewEvent;
import io.varve.client.Timer;
import io.varve.sources.Intents;
import io.varve.sources.LogNames;
import io.varve.sources.SystemSource;
import io.varve.sources.TimerRecords;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Authorization checks. A failed check throws a 403 that gives the reason. */
public final class Access {
  /** Among the administrators, matches any client. For the demo; configuration files reject it. */
  public static final String EVERY_CLIENT = "*";

  private Access() {}

  /** Requires read access to every source. */
  public static void requireReadEverything(Caller caller, String what) {
    if (!caller.grants().mayReadEverything()) {
      throw denied(what + " needs the grant to read every source ('*')", "");
    }
  }

  /** Requires access to a log. The error reveals the log's name, so it must not be secret. */
  public static void requireLog(Caller caller, String log) {
    if (!caller.grants().mayUse(log)) {
      throw ungranted(caller, "this client has no grant for the log '" + log + "'", "log");
    }
  }

  /** Requires read access to the whole default log, which tenants of other logs lack. */
  public static void requireOperator(Caller caller, String what) {
    requireReadEverything(caller, what);
    requireLog(caller, LogNames.DEFAULT);
  }

  /** Requires read and append access to every source, so that a reader cannot take others' work. */
  public static void requireService(Caller caller, String what) {
    if (!isService(caller)) {
      throw denied(what + " needs the grants to read and to append to every source ('*')", "");
    }
  }

  private static boolean isService(Caller caller) {
    return caller.grants().mayReadEverything() && caller.grants().mayAppend("");
  }

  /** Requires an administrator. Always passes in open mode, where callers have no id. */
  public static void requireAdministrator(Caller caller, Set<String> administrators, String what) {
    if (caller.clientId().isPresent()) {
      administratorId(caller, administrators, what);
    }
  }

  /** Requires an administrator and returns its client id. Always fails in open mode. */
  public static String administratorId(Caller caller, Set<String> administrators, String what) {
    return caller
        .clientId()
        .filter(id -> administrators.contains(id) || administrators.contains(EVERY_CLIENT))
        .orElseThrow(() ->
            denied("only the clients in the gateway's identity.administrators may " + what, ""));
  }

  /** Requires read access to a source. Every client may read its own verdicts. */
  public static void requireRead(Caller caller, String source, String field) {
    if (caller.clientId().map(id -> Intents.VERDICT_SOURCES + id).equals(Optional.of(source))) {
      return;
    }
    if (SystemSource.isReserved(source)) {
      requireReadEverything(
          caller, "reading a source that begins with '" + SystemSource.PREFIX + "'");
    } else if (!caller.grants().mayRead(source)) {
      throw ungranted(caller, "this client has no grant to read source '" + source + "'", field);
    }
  }

  /** Requires read access to every source that the filter could match. */
  public static void requireRead(Caller caller, Filter filter, String field) {
    if (caller.grants().mayReadEverything()) {
      return;
    }
    if (!filter.sourcePrefixes().isEmpty()) {
      filter.sourcePrefixes().forEach(prefix -> requireReadPrefix(caller, prefix, field));
      return;
    }
    if (matchesAnySource(filter)) {
      throw sourcesMissing(field);
    }
    for (FilterItem item : filter.anyOf()) {
      if (item.source().isEmpty()) {
        throw sourcesMissing(field);
      }
      requireRead(caller, item.source(), field);
    }
  }

  /** Whether the filter has no items and only excludes types. */
  public static boolean matchesAnySource(Filter filter) {
    return filter.anyOf().isEmpty() && filter.exceptTypes().isPresent();
  }

  private static ProblemException sourcesMissing(String field) {
    return denied(
        "without the grant to read every source ('*'), a filter needs a prefix, or a source in"
            + " each item",
        field);
  }

  /** Requires read access to all sources under a prefix. */
  public static void requireReadPrefix(Caller caller, String prefix, String field) {
    if (!caller.grants().mayReadPrefix(prefix)) {
      throw ungranted(
          caller,
          "this client has no grant to read all sources that begin with '" + prefix + "'",
          field);
    }
  }

  /**
   * Requires permission to append an event.
   *
   * @param path the event's path in the request, such as {@code events[3]}
   */
  public static void requireAppend(Caller caller, NewEvent event, String path) {
    String source = event.source();
    String field = path + ".source";
    if (SystemSource.isReserved(source)) {
      throw denied(
          "sources that begin with '" + SystemSource.PREFIX + "' are reserved: '" + source + "'",
          field);
    }
    if (!caller.grants().mayAppend(source)) {
      throw ungranted(
          caller, "this client has no grant to append to source '" + source + "'", field);
    }
    requireTypeAndTags(caller, event, path);
  }

  /**
   * Requires permission to set or cancel a timer. Either can stop a service's timer, so the caller
   * needs the type of timer records among its types.
   */
  public static void requireTimer(Caller caller, Timer timer, String path) {
    requireAppend(caller, NewEvent.builder(timer.source(), TimerRecords.SET).build(), path);
    timer.newEvent().ifPresent(event -> requireTypeAndTags(caller, event, path + ".event"));
  }

  /** Requires permission to write an intent, which must be in the client's own intent source. */
  public static void requireIntent(Caller caller, String client, NewEvent intent, String path) {
    if (!intent.source().equals(Intents.SOURCES + client)) {
      throw denied(
          "this client's intents must use the source '" + Intents.SOURCES + client + "'",
          path + ".source");
    }
    if (!caller.grants().mayIntend(client)) {
      throw ungranted(
          caller,
          "intents need the grant to append to '" + Intents.SOURCES + "'",
          path + ".source");
    }
    requireTypeAndTags(caller, intent, path);
  }

  /** Checks all that a service can select an event by, whatever its source. */
  private static void requireTypeAndTags(Caller caller, NewEvent event, String path) {
    List<String> types = caller.grants().appendTypes();
    requireListed(types, "appendTypes", "of type", event.type(), path + ".type");
    for (int i = 0; i < event.tags().size(); i++) {
      requireTag(caller, event.tags().get(i), path + ".tags[" + i + "]");
    }
    requireLabel(caller, "sourceType", event.sourceType(), path);
    requireLabel(caller, "streamType", event.streamType(), path);
    requireLabel(caller, "streamId", event.streamId(), path);
  }

  private static void requireTag(Caller caller, String tag, String field) {
    if (!tag.startsWith(SystemSource.PREFIX)) {
      List<String> names = caller.grants().appendTags();
      requireListed(names, "appendTags", "with the tag name", AllowList.nameOfTag(tag), field);
    } else if (!tag.startsWith(Intents.USER_TAG)
        && !tag.equals(Intents.DEVICE_TAG)
        && !isService(caller)) {
      // The gateway replaces the user's tag. Another could pass for the result of an intent.
      throw denied("tags that begin with '" + SystemSource.PREFIX + "' are reserved", field);
    }
  }

  private static void requireLabel(Caller caller, String label, String value, String path) {
    if (!value.isEmpty()) {
      List<String> names = caller.grants().appendTags();
      requireListed(names, "appendTags", "with the label", label, path + "." + label);
    }
  }

  private static void requireListed(
      List<String> list, String key, String kind, String name, String field) {
    if (list.isEmpty()) {
      // Nobody has decided yet. A device retries this error, whereas a denial rejects its event.
      throw new ProblemException(
          Problems.unconfigured(
              "events %s '%s' must wait until the gateway has identity.%s, or this client's grants list their own"
                  .formatted(kind, Query.shortened(name), key)));
    }
    if (!AllowList.allows(list, name)) {
      throw denied(
          "this client has no grant to append events %s '%s': see its %s"
              .formatted(kind, Query.shortened(name), key),
          field);
    }
  }

  /** Requires access to a condition's source, because a conflict reveals the source's state. */
  public static void requireCondition(Caller caller, String source, String field) {
    if (!mayReadOrAppend(caller, source)) {
      throw ungranted(
          caller, "this client has no grant to read or append to source '" + source + "'", field);
    }
  }

  /** Whether the caller may see a source's version. Appending reveals it anyway. */
  public static boolean mayReadOrAppend(Caller caller, String source) {
    return caller.grants().mayRead(source) || caller.grants().mayAppend(source);
  }

  private static ProblemException ungranted(Caller caller, String detail, String field) {
    return denied(
        caller.ungranted().isEmpty() ? detail : detail + "; " + caller.ungranted(), field);
  }

  /**
   * Returns a 403 error.
   *
   * @param field the offending request field, or empty
   */
  public static ProblemException denied(String detail, String field) {
    return new ProblemException(Problem.of(ProblemCode.PERMISSION_DENIED, detail, field));
  }
}
