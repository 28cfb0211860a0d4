package io.varve.client;

import java.util.UUID;

/**
 * A consumer group.
 *
 * @param name its name among the groups of its logs
 * @param logs the name of its log, or what the names of its logs begin with
 * @param isPrefix which of the two
 * @param id a new group of the same name has another
 * @param settings what it delivers, and how
 */
public record Group(String name, String logs, boolean isPrefix, UUID id, GroupSettings settings) {}
