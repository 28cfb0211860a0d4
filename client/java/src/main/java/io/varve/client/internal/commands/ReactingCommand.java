package io.varve.client.internal.commands;

import io.varve.client.Reaction;
import java.util.Optional;

/**
 * A command that reacts to a delivered event. {@code Commands} executes it in place of the command,
 * and commits its events once: after an earlier commit, the result is replayed and has no
 * positions.
 *
 * @param conclusion if present, a rejection is appended too, and so is never the result
 */
public record ReactingCommand(Object command, Reaction reaction, Optional<Conclusion> conclusion) {}
