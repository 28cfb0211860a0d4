/** The table of all RPCs: who may call each, and how it is validated, routed and audited. */
@NullMarked
package io.varve.node.rpc;

import org.jspecify.annotations.NullMarked;
