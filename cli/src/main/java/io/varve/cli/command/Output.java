package io.varve.cli.command;

import io.varve.cli.text.EventText;
import io.varve.client.Event;
import io.varve.client.internal.json.EventJson;
import io.varve.client.internal.json.Json;
import io.varve.client.internal.text.Printable;

/**
 * Prints results as text or as one JSON object per line. Output is buffered until the command ends
 * or calls {@link #flush}. Not thread-safe.
 */
public final class Output {
  private final Console console;
  private final boolean json;
  private final EventText text = new EventText();

  public Output(Console console, boolean json) {
    this.console = console;
    this.json = json;
  }

  public boolean json() {
    return json;
  }

  public Console console() {
    return console;
  }

  /** Prints one or more lines, escaping terminal control characters. */
  public void line(String line) {
    console.out().println(Printable.lines(line));
  }

  public void event(Event event) {
    line(json ? EventJson.write(event) : text.line(event));
  }

  /** Prints one result as JSON or text. */
  public void result(Json.Writing fields, String people) {
    line(json ? Json.object(fields) : people);
  }

  /** Prints a diagnostic to standard error. */
  public void remark(String line) {
    console.err().println(Printable.lines(line));
  }

  public void flush() {
    console.out().flush();
  }

  /** Whether writing to standard output has failed. Does not flush. */
  public boolean abandoned() {
    return console.out().hasFailed();
  }
}
