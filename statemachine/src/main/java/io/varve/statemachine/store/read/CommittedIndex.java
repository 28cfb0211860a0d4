package io.varve.statemachine.store.read;

import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.condition.LabelKind;
import io.varve.statemachine.condition.LogIndex;
import io.varve.statemachine.condition.Walk;
import io.varve.statemachine.store.LabelReads;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.StoreView;
import io.varve.statemachine.store.VersionReads;
import io.varve.statemachine.store.column.Label;
import io.varve.statemachine.store.index.ListReads;
import java.util.ArrayList;
import java.util.List;

/**
 * The index of committed events up to a head, in one direction. Each walk has its own iterator. Not
 * thread-safe; holds native resources until closed.
 */
final class CommittedIndex implements LogIndex, AutoCloseable {

  private final LogColumns log;
  private final StoreView view;
  private final long head;
  private final Direction direction;
  private final List<ListReads> opened = new ArrayList<>();

  CommittedIndex(LogColumns log, StoreView view, long head, Direction direction) {
    this.view = view;
    this.log = log;
    this.head = head;
    this.direction = direction;
  }

  @Override
  public Walk label(LabelKind kind, String value) {
    long label = log.names().number(new Label(kind, value), view.reads());
    if (label == 0) {
      return Walk.empty();
    }
    LabelReads reads = new LabelReads(log, view);
    opened.add(reads);
    if (direction == Direction.BACKWARD) {
      return position -> reads.floor(label, Math.min(head, position));
    }
    return position -> {
      long found = reads.ceiling(label, position);
      return found <= head ? found : Walk.NONE;
    };
  }

  @Override
  public Walk source(String source) {
    VersionReads reads = new VersionReads(log, view);
    opened.add(reads);
    return reads.walk(log.sources().number(source), head, direction);
  }

  @Override
  public void close() {
    opened.forEach(ListReads::close);
    opened.clear();
  }
}
