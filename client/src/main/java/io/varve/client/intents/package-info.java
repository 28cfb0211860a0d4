/**
 * Handlers of intents: services that decide, once, what devices have wanted while they were
 * offline.
 */
@NullMarked
package io.varve.client.intents;

import org.jspecify.annotations.NullMarked;
