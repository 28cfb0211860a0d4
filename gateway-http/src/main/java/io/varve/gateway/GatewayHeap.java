package io.varve.gateway;

import io.varve.config.HeapClaims;
import io.varve.config.MemoryBudget;
import io.varve.gateway.endpoints.Limits;
import io.varve.gateway.sse.StreamOptions;

/** Divides a gateway's heap among its settings. All sizes are in bytes. */
public final class GatewayHeap {

  private static final long MIB = 1L << 20;

  /** For an idle gateway, and its caches of identities. */
  private static final long FIXED = 48 * MIB;

  private static final long BYTES_PER_STREAM = 20 << 10;

  /** As received, as parsed JSON, as events, and as the message to the cluster. */
  private static final int COPIES_OF_A_BODY = 4;

  private GatewayHeap() {}

  static long defaultBufferBytes(MemoryBudget memory) {
    return memory.ofHeap(8, MIB, StreamOptions.defaults().bufferBytes());
  }

  static long defaultRingBytes(MemoryBudget memory) {
    return memory.ofHeap(16, MIB, StreamOptions.defaults().ringBytes());
  }

  static long defaultHeldBodyBytes(MemoryBudget memory) {
    return memory.ofHeap(8, Limits.defaults().bodyBytes(), Limits.defaults().heldBodyBytes());
  }

  static long defaultHeldPageBytes(MemoryBudget memory) {
    return memory.ofHeap(8, 16 * MIB, Limits.defaults().heldPageBytes());
  }

  /**
   * A running read holds its page of up to 4 MiB twice. Together they get a quarter of the heap.
   */
  static int readers(MemoryBudget memory) {
    return Math.clamp(memory.heap() / 4 / (8 * MIB), 2, Limits.defaults().readers());
  }

  /** Returns the configuration with the default sizes of a memory budget. */
  public static GatewayConfig withDefaultSizes(GatewayConfig config, MemoryBudget memory) {
    return config.toBuilder()
        .streams(
            config.streams().toBuilder()
                .bufferBytes(defaultBufferBytes(memory))
                .ringBytes(defaultRingBytes(memory))
                .build())
        .limits(
            config.limits().toBuilder()
                .heldBodyBytes(defaultHeldBodyBytes(memory))
                .heldPageBytes(defaultHeldPageBytes(memory))
                .readers(readers(memory))
                .build())
        .build();
  }

  /** Returns the configuration with the sizes reduced that would exhaust the heap, and warns. */
  public static GatewayConfig fit(GatewayConfig config, MemoryBudget memory) {
    StreamOptions.Builder streams = config.streams().toBuilder();
    Limits.Builder limits = config.limits().toBuilder();
    long shares = memory.heap() / 8;
    new HeapClaims(memory.heap(), FIXED + shares + config.streams().maxStreams() * BYTES_PER_STREAM)
        .claim(
            "limits.heldBodyBytes",
            config.limits().heldBodyBytes(),
            defaultHeldBodyBytes(memory),
            COPIES_OF_A_BODY,
            limits::heldBodyBytes)
        .claim(
            "limits.heldPageBytes",
            config.limits().heldPageBytes(),
            defaultHeldPageBytes(memory),
            1,
            limits::heldPageBytes)
        .claim(
            "streams.bufferBytes",
            config.streams().bufferBytes(),
            defaultBufferBytes(memory),
            1,
            streams::bufferBytes)
        .claim(
            "streams.ringBytes",
            config.streams().ringBytes(),
            defaultRingBytes(memory),
            1,
            streams::ringBytes)
        .fit("docs/gateway-reference.md#memory");
    return config.toBuilder().streams(streams.build()).limits(limits.build()).build();
  }
}
