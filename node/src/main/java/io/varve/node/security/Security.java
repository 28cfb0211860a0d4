package io.varve.node.security;

import java.util.Optional;

/** Who may call a node. */
public sealed interface Security {

  /** No TLS and no tokens: every caller has full access. */
  enum Open implements Security {
    /** The node binds only loopback addresses. */
    LOOPBACK,
    /** The node may bind any address. */
    INSECURE
  }

  /** Every port speaks TLS, and every caller needs a token or a node's certificate. */
  record Secured(NodeTls certificates, ConfiguredTokens tokens) implements Security {}

  /** The default: open to this machine, and closed to others. */
  static Security none() {
    return Open.LOOPBACK;
  }

  /** Open to everyone who can connect. */
  static Security insecure() {
    return Open.INSECURE;
  }

  /** Returns the certificates; empty = plaintext. */
  default Optional<NodeTls> tls() {
    return this instanceof Secured secured ? Optional.of(secured.certificates()) : Optional.empty();
  }
}
