/**
 * Certificates and keys from files that may change, for every end of a connection. For Varve's own
 * modules: no part of the interface, and changes without notice.
 */
@NullMarked
package io.varve.tls;

import org.jspecify.annotations.NullMarked;
