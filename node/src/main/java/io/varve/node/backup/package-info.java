/** Creates store copies for backups, and records the last backup. */
@NullMarked
package io.varve.node.backup;

import org.jspecify.annotations.NullMarked;
