package io.varve.client;

/**
 * A precondition of an append. The replicated state machine evaluates it against the state
 * immediately before the append's events.
 */
public sealed interface Condition permits ExpectedVersion, ConcurrencyScope {}
