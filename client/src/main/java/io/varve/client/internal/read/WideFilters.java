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

/** Filters with more items than the log takes in one, as several filters that it takes. */
public final class WideFilters {

  /** What a log takes in one filter, unless it is configured otherwise. */
  public static final int MAX_ITEMS = 16;

  /** How many parts a read may have: as many as an append has conditions, so that both agree. */
  static final int MAX_PARTS = 64;

  private static final String ITEMS = "filter.any_of";
  private static final Pattern ITEM =
      Pattern.compile("filter\\.(?:broad\\.|prefixed\\.of\\.)?any_of\\[(\\d+)]");

  private WideFilters() {}

  /** Whether a filter has more items than the log takes in one. */
  public static boolean isWide(Filter filter) {
    return filter.anyOf().size() > MAX_ITEMS;
  }

  /**
   * Passes if a read may have a filter: each part of it is a read of its own.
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

  /** Why a part of a read was refused, told of the whole filter. */
  static VarveException refused(VarveException refused, int part) {
    Matcher item = ITEM.matcher(refused.field());
    return item.lookingAt()
        ? renamed(
            refused,
            item.group(),
            ITEMS + "[" + (part * MAX_ITEMS + Integer.parseInt(item.group(1))) + "]")
        : refused;
  }

  /** Filters that together match what this one does, in the order of its items. */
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
    return parts;
  }

  /**
   * What is wrong with a part, told of the whole: its fields have other paths there.
   *
   * @param partPath a path in the request that was sent, such as {@code filter.any_of[2]}
   * @param path the same in the request that was asked for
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
