/**
 * HTTP infrastructure shared by all routes: request parsing, authentication, authorization,
 * responses, errors and metrics.
 */
@NullMarked
package io.varve.gateway.web;

import org.jspecify.annotations.NullMarked;
