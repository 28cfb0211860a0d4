/**
 * A load client for etcd and Kafka, the peers that {@code deploy/benchmark/compare} measures Varve
 * beside. {@code deploy/benchmark/peers.py} builds it, starts the servers and runs it.
 */
@NullMarked
package io.varve.peers;

import org.jspecify.annotations.NullMarked;
