/**
 * Load generators that compare Varve with etcd and Kafka ({@code deploy/benchmark/compare}) and
 * with PostgreSQL ({@code deploy/benchmark/commands}). {@code deploy/benchmark/peers.py} builds
 * them.
 */
@NullMarked
package io.varve.peers;

import org.jspecify.annotations.NullMarked;
