/** The JSON formats of the command line and HTTP: events, filters, scopes, results and errors. */
@NullMarked
package io.varve.client.internal.json;

import org.jspecify.annotations.NullMarked;
