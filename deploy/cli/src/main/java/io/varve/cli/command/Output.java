package io.varve.cli.command;

import io.varve.cli.text.EventText;
import io.varve.client.Event;
import io.varve.client.json.EventJson;
import io.varve.client.json.Json;
import io.varve.client.text.Printable;

/**
 * Where a command's results go: for people, or one JSON object a line. Not thread-safe; flushed
 * when the command ends, and by whoever must be seen earlier.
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

  /** A line or several, with what would steer a terminal escaped. */
  public void line(String line) {
    console.out().println(Printable.lines(line));
  }

  /** One event. */
  public void event(Event event) {
    line(json ? EventJson.write(event) : text.line(event));
  }

  /** One result: its JSON, or its text for people. */
  public void result(Json.Writing fields, String people) {
    line(json ? Json.object(fields) : people);
  }

  /** Something for the person who watches, never part of the results. */
  public void remark(String line) {
    console.err().println(Printable.lines(line));
  }

  public void flush() {
    console.out().flush();
  }

  /** Whether the results cannot be written any more, so that printing more is in vain. */
  public boolean abandoned() {
    return console.out().checkError();
  }
}
