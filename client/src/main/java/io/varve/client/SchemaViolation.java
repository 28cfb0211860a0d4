package io.varve.client;

import java.io.Serializable;

/**
 * Where and how an event breaks its schema.
 *
 * @param pointer the JSON pointer (RFC 6901) of the value at fault, or of the missing one; empty =
 *     the whole payload. Cut after 200 bytes
 * @param rule the schema's keyword, such as {@code minimum}; or one of Varve's own: {@code closed},
 *     {@code generation}, {@code json}, {@code limit}
 * @param detail for people: what the rule asks for
 */
public record SchemaViolation(String pointer, String rule, String detail) implements Serializable {}
