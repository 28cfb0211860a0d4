/**
 * Events as objects: {@link io.varve.client.serialization.EventTypes} maps classes to event types,
 * {@link io.varve.client.serialization.EventSerializer} converts payloads (JSON by default), and
 * {@link io.varve.client.serialization.EventCodec} combines the two.
 */
@NullMarked
package io.varve.client.serialization;

import org.jspecify.annotations.NullMarked;
