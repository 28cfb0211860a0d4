/** Field indexes, which find events by a value in their data or metadata. */
@NullMarked
package io.varve.client.indexes;

import org.jspecify.annotations.NullMarked;
