package io.varve.node.read;

import com.google.protobuf.ByteString;
import io.varve.statemachine.LogReader;
import java.util.function.Supplier;

/**
 * One log, as reads go through it. That of another log than the default one is made for a call, and
 * ends with it.
 *
 * @param name empty = the default log
 * @param recent its newest events, for those who follow the tail
 */
record ServedLog(
    String name,
    LogReader reader,
    Supplier<ByteString> identity,
    Freshness freshness,
    PointReads points,
    PageReads pages,
    RecentEvents recent) {}
