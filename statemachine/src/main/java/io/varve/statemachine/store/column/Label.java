package io.varve.statemachine.store.column;

import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.condition.LabelKind;
import java.util.LinkedHashSet;
import java.util.Set;

/** A label's kind and value. */
public record Label(LabelKind kind, String value) {
  /** The distinct labels of an event. An erased event has none. */
  public static Set<Label> allOf(StoredEvent event) {
    Set<Label> labels = new LinkedHashSet<>();
    labels.add(new Label(LabelKind.SOURCE_TYPE, event.sourceType()));
    labels.add(new Label(LabelKind.STREAM_TYPE, event.streamType()));
    labels.add(new Label(LabelKind.STREAM_ID, event.streamId()));
    labels.add(new Label(LabelKind.EVENT_TYPE, event.type()));
    event.tags().forEach(tag -> labels.add(new Label(LabelKind.TAG, tag)));
    labels.removeIf(label -> label.value().isEmpty() || event.isErased());
    return labels;
  }
}
