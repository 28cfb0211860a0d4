package io.varve.node.read;

import io.varve.node.wire.Errors;
import io.varve.proto.v1.BroadFilter;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.sources.FieldFilters;
import io.varve.sources.SystemType;
import io.varve.statemachine.validation.AppendValidator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Builds selections from requests, rejecting those that are malformed or over a limit. */
public final class Selections {

  private final AppendValidator validator;

  Selections(AppendValidator validator) {
    this.validator = validator;
  }

  Selection of(ReadRequest request) {
    return switch (request.getSelectorCase()) {
      case SOURCE -> new Selection.OneSource(source(request.getSource()), 0);
      case FILTER -> {
        Errors.throwIfRefused(validator.check(request.getFilter(), "filter"));
        yield matching(FieldFilters.unwrap(request.getFilter()), request.getTellErasures());
      }
      case SELECTOR_NOT_SET -> new Selection.WholeLog(true);
    };
  }

  Selection of(SubscribeRequest request) {
    return switch (request.getSelectorCase()) {
      case SOURCE ->
          new Selection.OneSource(source(request.getSource()), request.getAfterVersion() + 1);
      case FILTER -> {
        Errors.throwIfRefused(validator.checkLive(request.getFilter(), "filter"));
        yield matching(request.getFilter(), request.getTellErasures());
      }
      case SELECTOR_NOT_SET -> new Selection.WholeLog(true);
    };
  }

  /** Validates and returns a source name. */
  String source(String source) {
    Errors.throwIfRefused(validator.checkSource(source, "source"));
    return source;
  }

  /** Validates and returns a required name. */
  String name(String name, String field) {
    Errors.throwIfRefused(validator.checkName(name, field));
    return name;
  }

  /** Builds the selection for a valid filter, optionally including erasure notices. */
  public static Selection matching(Filter filter, boolean notices) {
    if (!filter.hasPrefixed() && !filter.hasBroad()) {
      return anyOf(filter.getAnyOfList(), notices);
    }
    BroadFilter broad = filter.hasBroad() ? filter.getBroad() : filter.getPrefixed().getOf();
    Optional<Selection.Matching> matching =
        broad.getAnyOfCount() == 0
            ? Optional.empty()
            : Optional.of(anyOf(broad.getAnyOfList(), notices));
    Selection selection =
        filter.hasPrefixed()
            ? new Selection.Under(filter.getPrefixed().getSourcePrefixesList(), matching)
            : matching.map(Selection.class::cast).orElseGet(() -> new Selection.WholeLog(false));
    Set<String> except = new HashSet<>(broad.getExceptTypesList());
    if (notices) {
      except.remove(SystemType.NOTICE.type());
    }
    return new Selection.AllBut(selection, except);
  }

  /**
   * Notices come from the sources that the items name, which are those that the caller may read.
   */
  private static Selection.Matching anyOf(List<FilterItem> items, boolean notices) {
    Filter.Builder filter = Filter.newBuilder().addAllAnyOf(items);
    if (notices) {
      items.stream()
          .map(FilterItem::getSource)
          .distinct()
          .forEach(source ->
              filter.addAnyOfBuilder().setSource(source).addTypes(SystemType.NOTICE.type()));
    }
    return new Selection.Matching(filter.build());
  }
}
