/** Authentication and authorization: challenges, tokens and grants. */
@NullMarked
package io.varve.gateway.identity;

import org.jspecify.annotations.NullMarked;
