/**
 * Commands: a command is a record whose {@code handle()} loads states through its {@link
 * io.varve.client.commands.Decision}, and returns an {@link io.varve.client.commands.Effect}.
 * {@link io.varve.client.commands.Commands} runs it, and appends its events if those states are
 * still current.
 */
@NullMarked
package io.varve.client.commands;

import org.jspecify.annotations.NullMarked;
