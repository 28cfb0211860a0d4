/** Speaking to gateways over HTTP: how they answer, and how a client of theirs gets a token. */
@NullMarked
package io.varve.cli.gateway;

import org.jspecify.annotations.NullMarked;
