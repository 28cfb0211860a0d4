/** Erases events and lets them expire: what the leader does for that, and what it records. */
@NullMarked
package io.varve.node.removal;

import org.jspecify.annotations.NullMarked;
