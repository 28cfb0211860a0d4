package io.varve.gateway.identity;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.jwk.ECKey;
import io.varve.client.internal.json.Json;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The P-256 key pair with which a client authenticates, stored in a file as a private JSON Web Key.
 * Immutable.
 */
public final class ClientKeyPair {
  private final ECKey pair;
  private final ClientKey key;

  private ClientKeyPair(ECKey pair) {
    this.pair = pair;
    this.key = ClientKey.parse(pair.toPublicJWK().toJSONString());
  }

  /** Generates a key pair in memory. */
  public static ClientKeyPair generate() {
    return new ClientKeyPair(PrivateKeys.generate());
  }

  /**
   * Loads a key pair, or generates one if the file is missing. New files and directories are
   * readable only by their owner.
   *
   * @throws IdentityFormatException if the file cannot be read or created, or is not a single
   *     private P-256 key; the message names the file and the fault
   */
  public static ClientKeyPair open(Path file) {
    if (!Files.exists(file)) {
      ClientKeyPair made = generate();
      try {
        KeyFile.makeDirectory(file);
        KeyFile.create(file, Json.object(out -> PrivateKeys.write(out, made.pair)) + "\n");
        return made;
      } catch (IdentityFormatException e) {
        // If another process created the file first, use its key.
        if (!Files.exists(file)) {
          throw e;
        }
      }
    }
    String text = KeyFile.read(file, "it was removed just now");
    try {
      return new ClientKeyPair(PrivateKeys.parse(StrictJson.parse(text), "a client's key"));
    } catch (IdentityFormatException e) {
      throw new IdentityFormatException(e.field(), file + ": " + e.getMessage());
    }
  }

  /**
   * Returns a warning if the file is world-readable, letting local users impersonate the client.
   */
  public static Optional<String> warning(Path file) {
    return KeyFile.readByAll(file)
        .map(mode ->
            "every user of this machine can read the key in "
                + file
                + " ("
                + mode
                + ") and impersonate this client; run 'chmod 600' on it");
  }

  /** Returns the public key, from which the client id is derived. */
  public ClientKey publicKey() {
    return key;
  }

  /**
   * Signs a gateway's challenge and returns the signature in base64url.
   *
   * @param audience the audience that the gateway sent with the challenge
   */
  public String answer(String audience, String challenge) {
    try {
      return PrivateKeys.sign(pair, TokenIssuer.toSign(audience, challenge));
    } catch (JOSEException e) {
      throw new IllegalStateException("a P-256 key signs", e);
    }
  }
}
