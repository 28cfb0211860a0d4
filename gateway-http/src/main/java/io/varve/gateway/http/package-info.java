/**
 * HTTP infrastructure shared by all routes: request parsing, authentication, authorization,
 * responses, errors and metrics.
 */
@NullMarked
package io.varve.gateway.http;

import org.jspecify.annotations.NullMarked;
