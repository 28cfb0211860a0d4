/** Server-Sent Events: fans out shared upstream subscriptions to many client streams. */
@NullMarked
package io.varve.gateway.sse;

import org.jspecify.annotations.NullMarked;
