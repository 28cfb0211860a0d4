package io.varve.example.disputes;

import io.varve.client.commands.EventType;

/**
 * An event of the example's next release. Outside its packages, so that the first does not know it.
 */
@EventType("PaymentDisputed")
public record PaymentDisputed() {}
