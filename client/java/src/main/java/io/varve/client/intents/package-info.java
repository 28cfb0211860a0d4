/**
 * Intent handlers: services that decide, exactly once, the requests that devices made while
 * offline.
 */
@NullMarked
package io.varve.client.intents;

import org.jspecify.annotations.NullMarked;
