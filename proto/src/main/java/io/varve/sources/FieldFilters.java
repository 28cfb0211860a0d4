package io.varve.sources;

import io.varve.proto.v1.Append;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import java.util.List;

/**
 * Wraps and unwraps filters that name field indexes. A released node would ignore an item's fields
 * and select too much, but it rejects the wrapper.
 */
public final class FieldFilters {
  private FieldFilters() {}

  /** The filter as it is sent. */
  public static Filter wrap(Filter filter) {
    return hasFields(filter) ? Filter.newBuilder().setWithFields(filter).build() : filter;
  }

  public static Filter unwrap(Filter filter) {
    return filter.hasWithFields() ? filter.getWithFields() : filter;
  }

  /** Whether an unwrapped filter names an index. */
  public static boolean hasFields(Filter filter) {
    return hasFields(filter.getAnyOfList())
        || hasFields(filter.getBroad().getAnyOfList())
        || hasFields(filter.getPrefixed().getOf().getAnyOfList());
  }

  private static boolean hasFields(List<FilterItem> items) {
    for (FilterItem item : items) {
      if (item.getFieldsCount() > 0) {
        return true;
      }
    }
    return false;
  }

  /** Whether a condition of an append names an index, with or without the wrapper. */
  public static boolean hasFields(Append append) {
    for (Condition condition : append.getConditionsList()) {
      Filter filter = condition.getConcurrencyScope().getFilter();
      if (filter.hasWithFields() || hasFields(filter)) {
        return true;
      }
    }
    return false;
  }

  /** The append as a released node reads it. */
  public static Append withoutFields(Append append) {
    Append.Builder older = append.toBuilder();
    for (Condition.Builder condition : older.getConditionsBuilderList()) {
      if (condition.hasConcurrencyScope()) {
        condition
            .getConcurrencyScopeBuilder()
            .getFilterBuilder()
            .clearWithFields()
            .getAnyOfBuilderList()
            .forEach(FilterItem.Builder::clearFields);
      }
    }
    return older.build();
  }
}
