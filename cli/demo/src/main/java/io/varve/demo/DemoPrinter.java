package io.varve.demo;

import io.varve.client.internal.json.Json;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.core.JsonGenerator;

/**
 * Prints the demo as numbered steps with a tick per passed check, or as one JSON object per step.
 * Not thread-safe.
 */
final class DemoPrinter {
  private final PrintStream out;
  private final boolean json;
  private final List<String> held = new ArrayList<>();
  private int number;
  private String title = "";

  DemoPrinter(PrintStream out, boolean json) {
    this.out = out;
    this.json = json;
  }

  /** Prints the introduction. */
  void open(String... lines) {
    for (String line : lines) {
      people(line);
    }
  }

  /** Begins the next step. */
  void step(String title) {
    end();
    number++;
    this.title = title;
    people("");
    people(String.format("%2d. %s", number, title));
  }

  /** Prints a line of narration. */
  void say(String sentence) {
    people("      " + sentence);
  }

  /** Reports a passed check. */
  void held(String fact) {
    held.add(fact);
    people("    ✓ " + fact);
  }

  /** Ends a successful demo. */
  void close(String... lines) {
    end();
    people("");
    for (String line : lines) {
      people(line);
    }
  }

  /** Reports that the current step failed. */
  void fail(String why) {
    people("    ✗ " + why);
    people("");
    people("Step " + number + " failed: " + title + ".");
    if (json) {
      object(step -> {
        step.writeBooleanProperty("held", false);
        step.writeStringProperty("failure", why);
      });
    }
  }

  private void end() {
    if (json && number > 0) {
      object(step -> step.writeBooleanProperty("held", true));
    }
    held.clear();
  }

  private void object(Json.Writing result) {
    out.println(
        Json.object(step -> {
          step.writeNumberProperty("step", number);
          step.writeStringProperty("title", title);
          result.to(step);
          facts(step);
        }));
    out.flush();
  }

  private void facts(JsonGenerator step) {
    step.writeArrayPropertyStart("facts");
    for (String fact : held) {
      step.writeString(fact);
    }
    step.writeEndArray();
  }

  private void people(String line) {
    if (!json) {
      out.println(line);
      out.flush();
    }
  }
}
