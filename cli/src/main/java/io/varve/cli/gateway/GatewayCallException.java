package io.varve.cli.gateway;

/** A gateway was unreachable or refused a request. */
public final class GatewayCallException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean answered;
  private final String code;

  private GatewayCallException(String message, boolean answered, String code) {
    super(message);
    this.answered = answered;
    this.code = code;
  }

  /** Reports a refusal or an unusable response. */
  public static GatewayCallException refused(String message) {
    return refused(message, "");
  }

  /**
   * Reports a refusal.
   *
   * @param code the problem code, e.g. {@code CLIENT_UNKNOWN}; empty if none
   */
  static GatewayCallException refused(String message, String code) {
    return new GatewayCallException(message, true, code);
  }

  public static GatewayCallException unavailable(String message) {
    return new GatewayCallException(message, false, "");
  }

  /** Whether the gateway answered at all. */
  public boolean answered() {
    return answered;
  }

  /** The code of the problem that the gateway answered with; empty when there was none. */
  public String code() {
    return code;
  }
}
