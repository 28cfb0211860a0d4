/** Utilities that depend on no other package. Not part of the API. */
@NullMarked
package io.varve.client.internal.util;

import org.jspecify.annotations.NullMarked;
