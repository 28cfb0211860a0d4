/**
 * Load generators that compare Varve with etcd and Kafka ({@code benchmarks/compare}) and with
 * PostgreSQL ({@code benchmarks/commands}). {@code benchmarks/peers.py} builds them.
 */
@NullMarked
package io.varve.peers;

import org.jspecify.annotations.NullMarked;
