/** The gateway's lifecycle and configuration. */
@NullMarked
package io.varve.gateway;

import org.jspecify.annotations.NullMarked;
