package io.varve.node.read;

import com.google.protobuf.ByteString;
import io.varve.statemachine.LogReader;
import java.util.function.Supplier;

/**
 * The components that serve reads of one log.
 *
 * @param number the log's number in the store
 * @param recent the newest events, for caught-up subscriptions
 */
record ServedLog(
    String name,
    int number,
    LogReader reader,
    Supplier<ByteString> identity,
    Freshness freshness,
    PointReads points,
    PageReads pages,
    RecentEvents recent) {}
