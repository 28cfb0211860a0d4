/** Erasure, retention, and the creation and dropping of logs, with their system records. */
@NullMarked
package io.varve.node.removal;

import org.jspecify.annotations.NullMarked;
