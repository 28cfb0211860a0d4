/** Tests of client authentication and grants. */
@NullMarked
package io.varve.gateway.identity;

import org.jspecify.annotations.NullMarked;
