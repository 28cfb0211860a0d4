package io.varve.client;

import java.io.Serializable;

/**
 * Where and how an event violates its schema.
 *
 * @param pointer the JSON pointer (RFC 6901) of the invalid or missing value, truncated to 200
 *     bytes; empty = the whole payload
 * @param rule the schema keyword, such as {@code minimum}, or one that Varve defines: {@code
 *     closed}, {@code generation}, {@code json}, {@code limit}
 * @param detail a human-readable description of the requirement
 */
public record SchemaViolation(String pointer, String rule, String detail) implements Serializable {}
