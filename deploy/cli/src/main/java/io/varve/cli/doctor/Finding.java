package io.varve.cli.doctor;

import io.varve.client.json.Json;
import io.varve.client.text.Printable;
import java.util.Locale;

/**
 * One thing that was looked at.
 *
 * @param severity how it is
 * @param check what was looked at, in a word or two with dashes, for programs
 * @param node whose it is; empty = this machine's, or the cluster's
 * @param seen what was seen, with figures
 * @param todo what to do; empty when nothing is
 */
public record Finding(Severity severity, String check, String node, String seen, String todo) {

  private static final String CONFIGURATION = "configuration";

  /** How something is. */
  public enum Severity {
    /** As it should be. */
    OK,
    /** It works, and somebody should see to it. */
    WARNING,
    /** Something does not work. */
    PROBLEM
  }

  /** A configuration that a node would refuse. What is wrong may be quoted, and be a secret. */
  public static Finding refused(String message) {
    return problem(CONFIGURATION, "", message, "correct it; docs/configuration.md");
  }

  /** A configuration that a node would start with. */
  public static Finding accepted(String file) {
    return ok(CONFIGURATION, "", "a node would start with " + file);
  }

  /** This, for others to read. */
  Finding withoutQuotes() {
    return check.equals(CONFIGURATION) && severity == Severity.PROBLEM
        ? refused("a node would refuse it")
        : this;
  }

  static Finding ok(String check, String node, String seen) {
    return new Finding(Severity.OK, check, node, seen, "");
  }

  static Finding warning(String check, String node, String seen, String todo) {
    return new Finding(Severity.WARNING, check, node, seen, todo);
  }

  static Finding problem(String check, String node, String seen, String todo) {
    return new Finding(Severity.PROBLEM, check, node, seen, todo);
  }

  /** For programs: one JSON object. */
  public String json() {
    return Json.object(
        out -> {
          out.writeStringField("severity", severity.name().toLowerCase(Locale.ROOT));
          out.writeStringField("check", check);
          out.writeStringField("node", node);
          out.writeStringField("seen", seen);
          out.writeStringField("todo", todo);
        });
  }

  /** For people. What others wrote does not steer their terminal. */
  public String text() {
    String what = node.isEmpty() ? check : check + " of " + node;
    String first =
        String.format(Locale.ROOT, "%-8s %s: ", severity.name().toLowerCase(Locale.ROOT), what);
    return first
        + Printable.line(seen)
        + (todo.isEmpty() ? "" : "\n         → " + Printable.line(todo));
  }
}
