package io.varve.statemachine.store.compaction;

import java.util.Optional;

/**
 * One step of rewriting a range of tables.
 *
 * @param bytes the disk space that it takes if snapshots pin every table that it replaces
 * @param narrow whether {@code bytes} assumes that RocksDB's compactions are limited in size
 * @param rest what is left of the range afterwards
 */
public record RewriteSlice(
    TableRange range, long bytes, boolean narrow, Optional<TableRange> rest) {}
