/** What clients and nodes tell each other that they know. */
@NullMarked
package io.varve.proto.features;

import org.jspecify.annotations.NullMarked;
