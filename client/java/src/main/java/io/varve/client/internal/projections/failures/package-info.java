/**
 * Describes and classifies the failures of handlers, databases and the log. Not part of the API.
 */
@NullMarked
package io.varve.client.internal.projections.failures;

import org.jspecify.annotations.NullMarked;
