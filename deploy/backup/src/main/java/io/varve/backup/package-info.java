/**
 * Backups outside of the cluster, in a directory or an S3-compatible store.
 *
 * <p>A target holds {@code files/SHA-256}, pieces of the files of store checkpoints that are named
 * by their content, and {@code backups/TIME-HEAD.json}, one manifest for each backup, which is
 * written last: a backup without one does not exist. {@link io.varve.backup.Backups} reads them.
 */
@NullMarked
package io.varve.backup;

import org.jspecify.annotations.NullMarked;
