package io.varve.demo;

/** The demo cannot start; the message gives the cause and the fix. */
public final class DemoException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  DemoException(String message) {
    super(message);
  }
}
