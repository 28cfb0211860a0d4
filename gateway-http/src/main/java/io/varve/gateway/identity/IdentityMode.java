package io.varve.gateway.identity;

/** Whether callers must authenticate. */
public enum IdentityMode {
  /** Each client proves possession of a private key and receives a short-lived token. */
  KEYS("keys"),
  /** No authentication or authorization. For local trials only; logs repeated warnings. */
  OPEN("open");

  private final String word;

  IdentityMode(String word) {
    this.word = word;
  }

  /** Returns the name used in configuration and responses. */
  public String word() {
    return word;
  }
}
