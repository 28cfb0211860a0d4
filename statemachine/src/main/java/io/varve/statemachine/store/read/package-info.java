/** The read path: lookups, pages and cursors over committed events, concurrent with the writer. */
@NullMarked
package io.varve.statemachine.store.read;

import org.jspecify.annotations.NullMarked;
