/** Point-in-time restore: truncates and repairs an offline copy of a store. */
@NullMarked
package io.varve.statemachine.store.restore;

import org.jspecify.annotations.NullMarked;
