package io.varve.gateway.web;

import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.NewEvent;
import io.varve.sources.Intents;
import io.varve.sources.LogNames;
import io.varve.sources.OwnSource;
import java.util.Optional;
import java.util.Set;

/** Checks what callers may do, and tells them why not: each check passes, or throws a 403. */
public final class Access {
  private Access() {}

  /** Passes if every source may be read. */
  public static void requireReadEverything(Caller caller, String what) {
    if (!caller.grants().mayReadEverything()) {
      throw denied(what + " needs the grant to read every source ('*')", "");
    }
  }

  /** Passes if the caller's grants are for a log whose name is no secret to it. */
  public static void requireLog(Caller caller, String log) {
    if (!caller.grants().mayUse(log)) {
      throw ungranted(caller, "no grant lets this client use the log '" + log + "'", "log");
    }
  }

  /** Passes if the cluster may be looked at, which is not for the tenant of a log. */
  public static void requireOperator(Caller caller, String what) {
    requireReadEverything(caller, what);
    requireLog(caller, LogNames.DEFAULT);
  }

  /**
   * Passes for those who may read and append to every source: a reader must not take others' work.
   */
  public static void requireService(Caller caller, String what) {
    if (!caller.grants().mayReadEverything() || !caller.grants().mayAppend("")) {
      throw denied(what + " needs the grants to read and to append to every source ('*')", "");
    }
  }

  /**
   * Passes for the clients that are named, and for anybody in open mode, where nobody has an id.
   */
  public static void requireAdministrator(Caller caller, Set<String> administrators, String what) {
    if (caller.clientId().filter(id -> !administrators.contains(id)).isPresent()) {
      throw denied("only the clients in the gateway's identity.administrators may " + what, "");
    }
  }

  /** Passes if a source may be read. Every client may read its own verdicts. */
  public static void requireRead(Caller caller, String source, String field) {
    if (caller.clientId().map(id -> Intents.VERDICT_SOURCES + id).equals(Optional.of(source))) {
      return;
    }
    if (OwnSource.isReserved(source)) {
      requireReadEverything(caller, "to read a source that begins with '" + OwnSource.PREFIX + "'");
    } else if (!caller.grants().mayRead(source)) {
      throw ungranted(caller, "no grant lets this client read source '" + source + "'", field);
    }
  }

  /** Passes if everything that a filter could match may be read. */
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

  /** Whether a filter has no items because any event matches, but for some types. */
  public static boolean matchesAnySource(Filter filter) {
    return filter.anyOf().isEmpty() && filter.exceptTypes().isPresent();
  }

  private static ProblemException sourcesMissing(String field) {
    return denied(
        "without the grant to read every source ('*') each item of a filter must name a source, or the filter a prefix",
        field);
  }

  /** Passes if sources of a prefix may be listed. */
  public static void requireReadPrefix(Caller caller, String prefix, String field) {
    if (!caller.grants().mayReadPrefix(prefix)) {
      throw ungranted(
          caller,
          "no grant lets this client read all sources that begin with '" + prefix + "'",
          field);
    }
  }

  /**
   * Passes if an event may be appended.
   *
   * @param path the event's place in the request, such as {@code events[3]}
   */
  public static void requireAppend(Caller caller, NewEvent event, String path) {
    String source = event.source();
    String field = path + ".source";
    if (OwnSource.isReserved(source)) {
      throw denied(
          "sources that begin with '"
              + OwnSource.PREFIX
              + "' are the gateway's own: '"
              + source
              + "'",
          field);
    }
    if (!caller.grants().mayAppend(source)) {
      throw ungranted(caller, "no grant lets this client append to source '" + source + "'", field);
    }
    requireType(caller, event, path);
  }

  /** Passes if a client may write an intent, which must be in its own source. */
  public static void requireIntent(Caller caller, String client, NewEvent intent, String path) {
    if (!intent.source().equals(Intents.SOURCES + client)) {
      throw denied(
          "this client's source of intents is '" + Intents.SOURCES + client + "'",
          path + ".source");
    }
    if (!caller.grants().mayIntend(client)) {
      throw ungranted(
          caller,
          "intents need the grant to append to '" + Intents.SOURCES + "'",
          path + ".source");
    }
    requireType(caller, intent, path);
  }

  private static void requireType(Caller caller, NewEvent event, String path) {
    if (!caller.grants().mayAppendType(event.type())) {
      throw denied(
          "no grant lets this client append events of type '" + event.type() + "'", path + ".type");
    }
  }

  /** Passes if a condition on a source may be asked for: its conflict tells of the source. */
  public static void requireCondition(Caller caller, String source, String field) {
    if (!mayReadOrAppend(caller, source)) {
      throw ungranted(
          caller, "no grant lets this client read or append to source '" + source + "'", field);
    }
  }

  /** Whether a caller may know how far a source is: who appends to it learns it anyway. */
  public static boolean mayReadOrAppend(Caller caller, String source) {
    return caller.grants().mayRead(source) || caller.grants().mayAppend(source);
  }

  private static ProblemException ungranted(Caller caller, String detail, String field) {
    return denied(
        caller.ungranted().isEmpty() ? detail : detail + "; " + caller.ungranted(), field);
  }

  /**
   * A refusal.
   *
   * @param field the request's field at fault; empty when no one field is
   */
  public static ProblemException denied(String detail, String field) {
    return new ProblemException(Problem.of(ProblemCode.PERMISSION_DENIED, detail, field));
  }
}
