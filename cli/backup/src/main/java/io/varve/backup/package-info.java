/**
 * Backups in a directory or an S3-compatible store outside the cluster.
 *
 * <p>A target holds content-addressed chunks of checkpoint files, {@code files/SHA-256}, and one
 * manifest per backup, {@code backups/TIME-HEAD.json}. The manifest is written last and commits the
 * backup. {@link io.varve.backup.Backups} reads them.
 */
@NullMarked
package io.varve.backup;

import org.jspecify.annotations.NullMarked;
