@NullMarked
package io.varve.gateway.endpoints;

import org.jspecify.annotations.NullMarked;
