/** HTTP client support for gateways: response parsing and token exchange. */
@NullMarked
package io.varve.cli.gateway;

import org.jspecify.annotations.NullMarked;
