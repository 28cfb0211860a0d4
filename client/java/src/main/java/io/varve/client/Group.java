package io.varve.client;

import java.util.UUID;

/**
 * A consumer group.
 *
 * @param name the group's name, unique for its log or prefix
 * @param logs a log name, or a prefix of log names
 * @param isPrefix whether {@code logs} is a prefix
 * @param id the group's id; a recreated group gets a new one
 * @param settings the delivery settings
 */
public record Group(String name, String logs, boolean isPrefix, UUID id, GroupSettings settings) {}
