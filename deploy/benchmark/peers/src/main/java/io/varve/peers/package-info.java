/**
 * A load generator for etcd and Kafka, which {@code deploy/benchmark/compare} compares with Varve.
 * {@code deploy/benchmark/peers.py} builds it, starts the servers and runs it.
 */
@NullMarked
package io.varve.peers;

import org.jspecify.annotations.NullMarked;
