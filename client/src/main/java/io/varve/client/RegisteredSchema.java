package io.varve.client;

/**
 * A schema, and the logs that it was registered for.
 *
 * @param schema its definition has no white space between tokens
 * @param logs a log's name, or a prefix of names
 * @param isPrefix whether it is for all logs that begin with {@code logs}
 */
public record RegisteredSchema(EventSchema schema, String logs, boolean isPrefix) {}
