/** Retry and backoff helpers. Internal: not part of the API, and changes without notice. */
@NullMarked
package io.varve.client.internal.retry;

import org.jspecify.annotations.NullMarked;
