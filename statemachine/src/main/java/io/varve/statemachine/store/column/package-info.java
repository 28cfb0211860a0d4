/** The keys and values of each column family, except the posting lists of {@code index}. */
@NullMarked
package io.varve.statemachine.store.column;

import org.jspecify.annotations.NullMarked;
