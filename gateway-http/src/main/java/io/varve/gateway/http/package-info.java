/** The endpoints of the HTTP API, and the static pages. */
@NullMarked
package io.varve.gateway.http;

import org.jspecify.annotations.NullMarked;
