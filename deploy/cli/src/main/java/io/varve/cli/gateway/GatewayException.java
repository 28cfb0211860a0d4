package io.varve.cli.gateway;

/** A gateway that is of no use to us: it does not answer, or says no. */
public final class GatewayException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean answered;
  private final String code;

  private GatewayException(String message, boolean answered, String code) {
    super(message);
    this.answered = answered;
    this.code = code;
  }

  /** It said no, or something that does not do. */
  public static GatewayException refused(String message) {
    return refused(message, "");
  }

  /**
   * It said no.
   *
   * @param code the problem's code, e.g. {@code CLIENT_UNKNOWN}; empty when it named none
   */
  static GatewayException refused(String message, String code) {
    return new GatewayException(message, true, code);
  }

  /** It said nothing. */
  public static GatewayException unavailable(String message) {
    return new GatewayException(message, false, "");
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
