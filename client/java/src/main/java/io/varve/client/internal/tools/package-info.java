/** Client helpers that the command line and the demo share. Not part of the API. */
@NullMarked
package io.varve.client.internal.tools;

import org.jspecify.annotations.NullMarked;
