/**
 * Reloadable certificates and keys for clients and servers. Internal: not part of the API, and
 * changes without notice.
 */
@NullMarked
package io.varve.tls;

import org.jspecify.annotations.NullMarked;
