package io.varve.gateway.identity;

/** A revoked client cannot be registered or changed until it is readmitted. */
public final class RevokedClientException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  RevokedClientException(String clientId) {
    super(
        "client %1$s is revoked. If it should have access again, run 'varve token readmit --client %1$s'"
            .formatted(clientId));
  }
}
