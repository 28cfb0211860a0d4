/**
 * The write path: stages the appends, erasures or expiry of one Raft entry, and commits them in one
 * batch. Writer thread only.
 */
@NullMarked
package io.varve.statemachine.store.write;

import org.jspecify.annotations.NullMarked;
