package io.varve.sources;

import io.varve.proto.v1.BroadFilter;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import java.util.List;
import java.util.stream.Stream;

/**
 * Compares the filters of consumer groups by the events that they select, however they are ordered
 * or split into items. The default instance stands for no filter.
 */
public final class GroupFilters {
  private GroupFilters() {}

  /** Whether both filters select the same events. */
  public static boolean same(Filter one, Filter other) {
    return covers(one, other) && covers(other, one);
  }

  /** Whether {@code wide} selects every event that {@code narrow} does. */
  public static boolean covers(Filter wide, Filter narrow) {
    return (namesSystemSources(wide) || !namesSystemSources(narrow))
        && items(narrow).stream().allMatch(item -> coversItem(wide, narrow, item));
  }

  /** Whether a group with this filter receives events of system sources. */
  public static boolean namesSystemSources(Filter filter) {
    return Stream.concat(
            items(filter).stream().map(FilterItem::getSource), prefixes(filter).stream())
        .anyMatch(SystemSource::isReserved);
  }

  private static boolean coversItem(Filter wide, Filter narrow, FilterItem item) {
    boolean coversSources =
        item.getSource().isEmpty()
            ? prefixes(narrow).stream().allMatch(prefix -> isUnder(wide, prefix))
            : isUnder(wide, item.getSource()) || !isUnder(narrow, item.getSource());
    if (!coversSources) {
      return false;
    }
    List<List<String>> typeLists =
        items(wide).stream()
            .filter(other -> coversLabels(other, item))
            .<List<String>>map(FilterItem::getTypesList)
            .toList();
    boolean anyType = typeLists.stream().anyMatch(List::isEmpty);
    List<String> wideExcepts = broad(wide).getExceptTypesList();
    List<String> narrowExcepts = broad(narrow).getExceptTypesList();
    if (item.getTypesCount() == 0) {
      return anyType && narrowExcepts.containsAll(wideExcepts);
    }
    return item.getTypesList().stream()
        .filter(type -> !narrowExcepts.contains(type))
        .allMatch(type ->
            !wideExcepts.contains(type)
                && (anyType || typeLists.stream().anyMatch(types -> types.contains(type))));
  }

  /** Compares everything but the types. */
  private static boolean coversLabels(FilterItem wide, FilterItem narrow) {
    return isUnsetOr(wide.getSource(), narrow.getSource())
        && isUnsetOr(wide.getSourceType(), narrow.getSourceType())
        && isUnsetOr(wide.getStreamType(), narrow.getStreamType())
        && isUnsetOr(wide.getStreamId(), narrow.getStreamId())
        && narrow.getTagsList().containsAll(wide.getTagsList());
  }

  private static boolean isUnsetOr(String label, String other) {
    return label.isEmpty() || label.equals(other);
  }

  private static boolean isUnder(Filter filter, String source) {
    return prefixes(filter).stream().anyMatch(source::startsWith);
  }

  private static List<String> prefixes(Filter filter) {
    return filter.hasPrefixed() ? filter.getPrefixed().getSourcePrefixesList() : List.of("");
  }

  private static BroadFilter broad(Filter filter) {
    return filter.hasPrefixed() ? filter.getPrefixed().getOf() : filter.getBroad();
  }

  private static List<FilterItem> items(Filter filter) {
    List<FilterItem> items =
        filter.getAnyOfCount() > 0 ? filter.getAnyOfList() : broad(filter).getAnyOfList();
    return items.isEmpty() ? List.of(FilterItem.getDefaultInstance()) : items;
  }
}
