package io.varve.cli.doctor;

import io.varve.client.internal.json.Json;
import io.varve.client.internal.text.Printable;
import java.util.Locale;

/**
 * The result of one check.
 *
 * @param severity the outcome
 * @param check the check's machine-readable name, in kebab case
 * @param node the node concerned; empty = this machine or the cluster
 * @param seen the observation, with measured values
 * @param todo the suggested fix; empty if none
 */
public record Finding(Severity severity, String check, String node, String seen, String todo) {

  private static final String CONFIGURATION = "configuration";

  public enum Severity {
    /** No action is needed. */
    OK,
    /** Works, but needs attention. */
    WARNING,
    /** Something does not work. */
    PROBLEM
  }

  /** Reports an invalid configuration. The message may quote a secret. */
  public static Finding refused(String message) {
    return problem(CONFIGURATION, "", message, "correct it; docs/configuration.md");
  }

  /** Reports a valid configuration. */
  public static Finding accepted(String file) {
    return ok(CONFIGURATION, "", "a node would start with " + file);
  }

  /** Redacts configuration errors, which may quote secrets. */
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

  public String json() {
    return Json.object(out -> {
      out.writeStringProperty("severity", severity.name().toLowerCase(Locale.ROOT));
      out.writeStringProperty("check", check);
      out.writeStringProperty("node", node);
      out.writeStringProperty("seen", seen);
      out.writeStringProperty("todo", todo);
    });
  }

  /** Formats the finding, escaping terminal control characters. */
  public String text() {
    String what = node.isEmpty() ? check : check + " of " + node;
    String first =
        String.format(Locale.ROOT, "%-8s %s: ", severity.name().toLowerCase(Locale.ROOT), what);
    return first
        + Printable.line(seen)
        + (todo.isEmpty() ? "" : "\n         → " + Printable.line(todo));
  }
}
