package io.varve.client.commands;

import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.NewEvent;
import io.varve.client.internal.aggregates.EventFold;
import io.varve.client.internal.text.Printable;
import io.varve.client.internal.text.WarningPerClass;
import io.varve.client.serialization.EventTypes;
import java.util.List;
import java.util.Set;
import org.slf4j.LoggerFactory;

/** Warns of a command whose reads will not find the events that it appends. Thread-safe. */
final class ReadChecks {
  private static final WarningPerClass WRONG_KEY =
      new WarningPerClass(
          LoggerFactory.getLogger(Commands.class),
          "The command {} has read the source '{}', but its events go to '{}': put @Key on the component with the whole name of its source, or declare @Command(createsSource = true)");
  private static final WarningPerClass MISSING_KEY =
      new WarningPerClass(
          LoggerFactory.getLogger(Commands.class),
          "The command {} has read a source, but its events go to a new random one, where the next command will not find them: annotate the component that names its source with @Key, or declare @Command(createsSource = true)");
  private static final WarningPerClass UNKNOWN_TYPE =
      new WarningPerClass(
          LoggerFactory.getLogger(Commands.class),
          "The command {} reads the unregistered type '{}', and finds no event: correct the name, register its class, or declare it with EventTypes.ignoring");
  private static final WarningPerClass MISSING_TAG =
      new WarningPerClass(
          LoggerFactory.getLogger(Commands.class),
          "The command {} reads by tag and finds no event, but appends a {} without tags: add @EventTag to that class, or name the other event types in the filter");

  private ReadChecks() {}

  static void checkRandomSource(CommandModel model, Set<String> read) {
    if (!read.isEmpty() && !model.createsSource()) {
      MISSING_KEY.warn(model.type());
    }
  }

  /** Warns of a command that reads item/7, and writes to 7. */
  static void checkKey(CommandModel model, String own, Set<String> read) {
    if (model.createsSource() || read.contains(own)) {
      return;
    }
    for (String other : read) {
      if (addsPrefix(other, own) || addsPrefix(own, other)) {
        WRONG_KEY.warn(model.type(), Printable.line(other), Printable.line(own));
      }
    }
  }

  private static boolean addsPrefix(String longer, String name) {
    return longer.endsWith(name)
        && !Character.isLetterOrDigit(longer.charAt(longer.length() - name.length() - 1));
  }

  /** A filter that has matched nothing, and the fold that was loaded by it. */
  record Unmatched(Filter filter, EventFold<?> fold) {}

  static void checkUnmatched(CommandModel model, Unmatched read, List<NewEvent> appended) {
    read.filter.anyOf().forEach(item -> checkItem(model, item, read, appended));
  }

  private static void checkItem(
      CommandModel model, FilterItem item, Unmatched read, List<NewEvent> appended) {
    EventTypes types = read.fold.codec().types();
    List<String> appendedTypes = appended.stream().map(NewEvent::type).toList();
    for (String type : item.types()) {
      if (!appendedTypes.contains(type) && !types.names().contains(type) && !types.ignores(type)) {
        UNKNOWN_TYPE.warn(model.type(), Printable.line(type));
      }
    }
    if (!item.tags().isEmpty() && appended.stream().allMatch(event -> event.tags().isEmpty())) {
      appendedTypes.stream()
          .filter(read.fold::folds)
          .filter(type -> item.types().isEmpty() || item.types().contains(type))
          .forEach(type -> MISSING_TAG.warn(model.type(), type));
    }
  }
}
