package io.varve.client;

/**
 * A schema and the logs it is registered for.
 *
 * @param schema the schema, with its definition minified
 * @param logs a log name, or a prefix of log names
 * @param isPrefix whether {@code logs} is a prefix
 */
public record RegisteredSchema(EventSchema schema, String logs, boolean isPrefix) {}
