/** Restores a backup as a new cluster or one of its logs, and repeats later removals there. */
@NullMarked
package io.varve.node.restore;

import org.jspecify.annotations.NullMarked;
