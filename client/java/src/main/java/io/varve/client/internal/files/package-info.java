/** Crash-safe writes of small files. Internal: not part of the API, and changes without notice. */
@NullMarked
package io.varve.client.internal.files;

import org.jspecify.annotations.NullMarked;
