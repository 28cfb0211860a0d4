/** The names of system sources, event types and logs. Internal: not part of the API. */
@NullMarked
package io.varve.sources;

import org.jspecify.annotations.NullMarked;
