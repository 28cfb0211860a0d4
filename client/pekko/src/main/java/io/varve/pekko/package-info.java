/** A journal, a snapshot store and queries for Apache Pekko Persistence. See docs/pekko.md. */
@NullMarked
package io.varve.pekko;

import org.jspecify.annotations.NullMarked;
