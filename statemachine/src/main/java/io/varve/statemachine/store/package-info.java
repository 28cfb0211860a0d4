/**
 * The open store: one RocksDB database, and each log's columns and indexes in it. {@code
 * docs/storage-format.md} specifies every byte.
 *
 * <p>This package builds on {@code rocksdb}, {@code codec}, {@code index} and {@code column}. The
 * packages {@code read}, {@code write}, {@code restore} and {@code compaction} build on it. None of
 * them is a released API.
 *
 * <p>RocksDB's write-ahead log is off, because the Raft log serves as one: writes since the last
 * flush are lost in a crash and applied again. All column families are flushed atomically, so a
 * store always reopens at one applied index.
 */
@NullMarked
package io.varve.statemachine.store;

import org.jspecify.annotations.NullMarked;
