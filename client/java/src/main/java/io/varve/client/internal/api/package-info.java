/**
 * The calls that only Varve's own libraries, gateway and command line use, and their types. Not
 * public API.
 */
@NullMarked
package io.varve.client.internal.api;

import org.jspecify.annotations.NullMarked;
