/**
 * The sources in which Varve keeps its own records. For Varve's own modules: no part of the
 * interface.
 */
@NullMarked
package io.varve.sources;

import org.jspecify.annotations.NullMarked;
