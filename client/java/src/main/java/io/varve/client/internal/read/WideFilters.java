package io.varve.client.internal.read;

import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.InvalidArgumentException;
import io.varve.client.OutOfRangeException;
import io.varve.client.ScopeTooWideException;
import io.varve.client.VarveException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Splits filters that exceed the log's item limit into several smaller ones. */
public final class WideFilters {

  /** A log's default limit on items per filter. */
  public static final int MAX_ITEMS = 16;

  /** The maximum parts per read, equal to the limit on an append's conditions for consistency. */
  static final int MAX_PARTS = 64;

  private static final String ITEMS = "filter.any_of";
  private static final Pattern ITEM =
      Pattern.compile("filter\\.(?:broad\\.|prefixed\\.of\\.)?any_of\\[(\\d+)]");

  private WideFilters() {}

  public static boolean isWide(Filter filter) {
    return filter.anyOf().size() > MAX_ITEMS;
  }

  /**
   * Checks that a filter splits into at most {@link #MAX_PARTS} reads.
   *
   * @throws InvalidArgumentException if it has too many items
   */
  static void requireReadable(Filter filter) {
    int items = filter.anyOf().size();
    if (items > MAX_ITEMS * MAX_PARTS) {
      throw new InvalidArgumentException(
          ITEMS
              + ": "
              + items
              + " items, at most "
              + MAX_ITEMS * MAX_PARTS
              + " are allowed in a read",
          ITEMS);
    }
  }

  /** Rewrites an error about one part to use the original filter's item index. */
  static VarveException refused(VarveException refused, int part) {
    Matcher item = ITEM.matcher(refused.field());
    return item.lookingAt()
        ? renamed(
            refused,
            item.group(),
            ITEMS + "[" + (part * MAX_ITEMS + Integer.parseInt(item.group(1))) + "]")
        : refused;
  }

  /** Splits a filter, in item order, into filters whose union matches the same events. */
  public static List<Filter> parts(Filter filter) {
    if (!isWide(filter)) {
      return List.of(filter);
    }
    List<FilterItem> items = filter.anyOf();
    List<Filter> parts = new ArrayList<>();
    for (int from = 0; from < items.size(); from += MAX_ITEMS) {
      parts.add(
          new Filter(
              items.subList(from, Math.min(items.size(), from + MAX_ITEMS)),
              filter.exceptTypes(),
              filter.sourcePrefixes()));
    }
    return List.copyOf(parts);
  }

  /**
   * Rewrites an error's field path from the split request to the caller's request.
   *
   * @param partPath the path as sent, such as {@code filter.any_of[2]}
   * @param path the corresponding path in the caller's request
   */
  public static VarveException renamed(VarveException refused, String partPath, String path) {
    String field = refused.field();
    if (partPath.equals(path) || !field.startsWith(partPath)) {
      return refused;
    }
    String message = String.valueOf(refused.getMessage()).replace(partPath, path);
    String named = path + field.substring(partPath.length());
    if (refused instanceof InvalidArgumentException) {
      return new InvalidArgumentException(message, named);
    }
    if (refused instanceof OutOfRangeException) {
      return new OutOfRangeException(message, named);
    }
    return refused instanceof ScopeTooWideException
        ? new ScopeTooWideException(message, named)
        : refused;
  }
}
