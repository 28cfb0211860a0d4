/** Reads and writes the cluster's system records, which are events in reserved sources. */
@NullMarked
package io.varve.node.records;

import org.jspecify.annotations.NullMarked;
