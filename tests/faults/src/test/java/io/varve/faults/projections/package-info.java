/** Read models in real databases, under faults. */
@NullMarked
package io.varve.faults.projections;

import org.jspecify.annotations.NullMarked;
