/**
 * Single-threaded simulation of the append path: real client and node code on models of the
 * network, the clock and Raft. A seed determines each run, so failures can be replayed exactly.
 * Thousands of schedules take a minute.
 */
@NullMarked
package io.varve.node.simulation;

import org.jspecify.annotations.NullMarked;
