/** Manual compactions that purge deleted data from the files, within a budget of disk space. */
@NullMarked
package io.varve.statemachine.store.compaction;

import org.jspecify.annotations.NullMarked;
