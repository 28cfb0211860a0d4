/**
 * HTTP code that nodes and gateways share: the admin port, and the check that keeps foreign sites
 * away from ports without authentication. Internal: not part of the API.
 */
@NullMarked
package io.varve.http;

import org.jspecify.annotations.NullMarked;
