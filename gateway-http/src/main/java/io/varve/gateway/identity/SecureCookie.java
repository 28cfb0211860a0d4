package io.varve.gateway.identity;

/** When the cookie that holds a token is marked {@code Secure}: sent over TLS only. */
public enum SecureCookie {
  /** When the request came over TLS. */
  OVER_TLS,
  /**
   * When the request used TLS, or the first value of {@code X-Forwarded-Proto} is {@code https}.
   * For gateways that are reachable only through a proxy.
   */
  OVER_TLS_OR_FORWARDED,
  /** Always. */
  ALWAYS
}
