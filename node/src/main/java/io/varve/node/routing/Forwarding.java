package io.varve.node.routing;

import io.grpc.Metadata;

/** The header that marks forwarded calls. */
public final class Forwarding {

  /** Carries the forwarding node's id. Calls with this header are not forwarded again. */
  public static final Metadata.Key<String> FORWARDED =
      Metadata.Key.of("varve-forwarded-by", Metadata.ASCII_STRING_MARSHALLER);

  private Forwarding() {}
}
