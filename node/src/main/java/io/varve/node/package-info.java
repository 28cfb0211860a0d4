/** Start-up, shutdown and configuration of a Varve server. */
@NullMarked
package io.varve.node;

import org.jspecify.annotations.NullMarked;
