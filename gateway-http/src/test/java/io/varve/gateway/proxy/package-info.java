/** Tests of the gateway behind reverse proxies. */
@NullMarked
package io.varve.gateway.proxy;

import org.jspecify.annotations.NullMarked;
