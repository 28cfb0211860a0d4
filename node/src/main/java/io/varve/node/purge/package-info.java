/** Rids a node's files of what was erased, dropped or has expired. */
@NullMarked
package io.varve.node.purge;

import org.jspecify.annotations.NullMarked;
