/** A process's memory limit, and its division among the heap, direct buffers and RocksDB. */
@NullMarked
package io.varve.node.memory;

import org.jspecify.annotations.NullMarked;
