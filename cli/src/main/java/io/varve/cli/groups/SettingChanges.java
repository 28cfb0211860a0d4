package io.varve.cli.groups;

import io.varve.client.GroupSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import tools.jackson.core.JsonGenerator;

/** Formats the differences between a group's old and new settings, spelled like their flags. */
final class SettingChanges {
  private record Change(String setting, String from, String to) {}

  private final List<Change> changes = new ArrayList<>();

  SettingChanges(GroupSettings previous, GroupSettings current) {
    compare("filter", previous.filter(), current.filter(), GroupText::filter);
    compare("time-to-answer", previous.timeToAnswer(), current.timeToAnswer(), GroupText::span);
    compare("attempts", previous.attempts(), current.attempts(), String::valueOf);
    compare("backoff", previous.backoff(), current.backoff(), GroupText::span);
    compare("max-backoff", previous.maxBackoff(), current.maxBackoff(), GroupText::span);
    compare("max-behind", previous.maxBehind(), current.maxBehind(), String::valueOf);
    compare("retry-parked", previous.retryParked(), current.retryParked(), GroupText::interval);
  }

  private <T> void compare(String setting, T from, T to, Function<T, String> format) {
    if (!from.equals(to)) {
      changes.add(new Change(setting, format.apply(from), format.apply(to)));
    }
  }

  String text() {
    return changes.isEmpty()
        ? "already has these settings"
        : changes.stream()
            .map(change -> "\n  " + change.setting() + ": " + change.from() + " -> " + change.to())
            .collect(Collectors.joining("", "updated", ""));
  }

  void writeFields(JsonGenerator out) {
    out.writeArrayPropertyStart("changes");
    for (Change change : changes) {
      out.writeStartObject();
      out.writeStringProperty("setting", change.setting());
      out.writeStringProperty("from", change.from());
      out.writeStringProperty("to", change.to());
      out.writeEndObject();
    }
    out.writeEndArray();
  }
}
