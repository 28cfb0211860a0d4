/** The whole-system test: seeded histories that mix all features, checked against one model. */
@NullMarked
package io.varve.faults.whole;

import org.jspecify.annotations.NullMarked;
