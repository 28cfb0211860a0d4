package io.varve.node.read;

import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.ReadRequest;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;

/**
 * What a finite read asks for.
 *
 * @param from the first version if {@code byVersion}, otherwise the first position
 * @param limit at most this many events; 0 = all
 * @param stopsAtFieldNotices see {@link FieldNoticeGuard}
 */
record ReadRange(
    Selection selection,
    Direction direction,
    long from,
    boolean byVersion,
    long limit,
    boolean sendsGapMarkers,
    boolean stopsAtFieldNotices) {

  /** Parses a request; throws an {@link ErrorException} if it is malformed. */
  static ReadRange of(ReadRequest request, Selections selections) {
    Selection selection = selections.of(request);
    Direction direction = request.getBackward() ? Direction.BACKWARD : Direction.FORWARD;
    long limit = Positions.checked(request.getLimit(), "limit");
    long from =
        switch (request.getStartCase()) {
          case FROM_VERSION -> {
            if (!request.hasSource()) {
              throw new ErrorException(
                  Errors.invalid("from_version", "from_version needs a source to be selected"));
            }
            yield Positions.checked(request.getFromVersion(), "from_version");
          }
          case FROM_POSITION -> Positions.checked(request.getFromPosition(), "from_position");
          case START_NOT_SET -> direction == Direction.FORWARD ? 1 : Long.MAX_VALUE;
        };
    return new ReadRange(
        selection,
        direction,
        from,
        request.hasFromVersion(),
        limit,
        request.getTellMissing(),
        request.getTellErasures() && !request.getKnowsFieldErasures());
  }

  long maxEvents() {
    return limit == 0 ? Long.MAX_VALUE : limit;
  }

  /** The same read, from another position. */
  ReadRange fromPosition(long position) {
    return new ReadRange(
        selection, direction, position, false, limit, sendsGapMarkers, stopsAtFieldNotices);
  }

  /** The same forward read, from the end of its history. */
  ReadRange after(History history) {
    return selection instanceof Selection.OneSource
        ? new ReadRange(
            selection,
            direction,
            history.nextVersion(),
            true,
            limit,
            sendsGapMarkers,
            stopsAtFieldNotices)
        : fromPosition(history.upTo() + 1);
  }

  /**
   * Whether a forward read starts in its history, or right after it. A gap marker serves only reads
   * that accept it and start before all that it covers.
   */
  boolean startsWithin(History history) {
    if (from <= 1) {
      return sendsGapMarkers || history.expiredVersions() == 0;
    }
    return byVersion
        ? from > history.expiredVersions() && from <= history.nextVersion()
        : from > history.newestExpired() && from - 1 <= history.upTo();
  }

  /** The index in its history at which a forward read starts. */
  int indexIn(History history) {
    return byVersion
        ? (int) Math.max(0, from - history.firstVersion())
        : history.events().countBelow(from);
  }

  EventCursor open(LogReader reader) {
    return byVersion && selection instanceof Selection.OneSource one
        ? reader.source(one.source(), from, direction)
        : selection.open(reader, from, direction);
  }
}
