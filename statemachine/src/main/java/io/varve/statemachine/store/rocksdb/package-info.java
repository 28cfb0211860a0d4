/**
 * The layer over RocksDB's Java API: options, write batches, key ranges, iterators, metrics and the
 * native library.
 */
@NullMarked
package io.varve.statemachine.store.rocksdb;

import org.jspecify.annotations.NullMarked;
