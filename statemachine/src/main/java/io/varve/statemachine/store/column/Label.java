package io.varve.statemachine.store.column;

import io.varve.statemachine.FieldIndex;
import io.varve.statemachine.FieldIndexes;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.condition.LabelKind;
import java.util.LinkedHashSet;
import java.util.Set;

/** A label's kind and value. */
public record Label(LabelKind kind, String value) {
  /** The distinct labels of an event. An erased event has none. */
  public static Set<Label> allOf(StoredEvent event, FieldIndexes indexes) {
    if (event.isErased()) {
      return Set.of();
    }
    Set<Label> labels = new LinkedHashSet<>();
    addIfSet(labels, LabelKind.SOURCE_TYPE, event.sourceType());
    addIfSet(labels, LabelKind.STREAM_TYPE, event.streamType());
    addIfSet(labels, LabelKind.STREAM_ID, event.streamId());
    addIfSet(labels, LabelKind.EVENT_TYPE, event.type());
    event.tags().forEach(tag -> addIfSet(labels, LabelKind.TAG, tag));
    for (FieldIndex index : indexes.all()) {
      if (index.covers(event)) {
        index.forEachLabel(
            index.valuesOf(event), value -> labels.add(new Label(LabelKind.FIELD, value)));
      }
    }
    return labels;
  }

  private static void addIfSet(Set<Label> labels, LabelKind kind, String value) {
    if (!value.isEmpty()) {
      labels.add(new Label(kind, value));
    }
  }
}
