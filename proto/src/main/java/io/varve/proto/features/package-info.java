/** Feature negotiation between clients and nodes. */
@NullMarked
package io.varve.proto.features;

import org.jspecify.annotations.NullMarked;
