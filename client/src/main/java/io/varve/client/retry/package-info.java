/**
 * When something is tried again. For Varve's own packages: no part of the interface, and changes
 * without notice.
 */
@NullMarked
package io.varve.client.retry;

import org.jspecify.annotations.NullMarked;
