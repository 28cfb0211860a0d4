/** The endpoints of the HTTP API, and the static pages. */
@NullMarked
package io.varve.gateway.endpoints;

import org.jspecify.annotations.NullMarked;
