package io.varve.statemachine.condition;

import com.google.common.base.Preconditions;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.statemachine.StoredEvent;

/** Matches events against a filter without an index, for readers that tail the log. Immutable. */
public final class FilterMatcher {

  private final Filter filter;

  /**
   * @throws IllegalArgumentException if the filter has no item, or an item names no label
   */
  public FilterMatcher(Filter filter) {
    FilterItems.requireSelective(filter);
    this.filter = filter;
  }

  /** Whether any item of the filter matches the event. */
  public boolean matches(StoredEvent event) {
    for (FilterItem item : filter.getAnyOfList()) {
      if (matches(item, event)) {
        return true;
      }
    }
    return false;
  }

  private static boolean matches(FilterItem item, StoredEvent event) {
    Preconditions.checkState(item.getFieldsCount() == 0, "only an index can match a field");
    return isUnsetOr(item.getSource(), event.source())
        && isUnsetOr(item.getSourceType(), event.sourceType())
        && isUnsetOr(item.getStreamType(), event.streamType())
        && isUnsetOr(item.getStreamId(), event.streamId())
        && (item.getTypesCount() == 0
            || (!event.isErased() && item.getTypesList().contains(event.type())))
        && (item.getTagsCount() == 0 || event.tags().containsAll(item.getTagsList()));
  }

  private static boolean isUnsetOr(String wanted, String label) {
    return wanted.isEmpty() || wanted.equals(label);
  }
}
