/**
 * JSON Schemas of event types: registered in the default log, and checked by the leader before
 * Raft.
 */
@NullMarked
package io.varve.node.schemas;

import org.jspecify.annotations.NullMarked;
