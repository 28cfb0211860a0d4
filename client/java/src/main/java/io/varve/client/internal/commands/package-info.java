/** What groups and intents add to the execution of a command. Not public API. */
@NullMarked
package io.varve.client.internal.commands;

import org.jspecify.annotations.NullMarked;
