/** Showing text that others wrote. For Varve's own programs; not part of the client's API. */
@NullMarked
package io.varve.client.text;

import org.jspecify.annotations.NullMarked;
