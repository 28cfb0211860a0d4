/** Tracing with OpenTelemetry. Only this package needs {@code opentelemetry-api}. */
@NullMarked
package io.varve.client.tracing;

import org.jspecify.annotations.NullMarked;
