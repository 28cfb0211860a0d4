package io.varve.gateway.identity;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.jwk.ECKey;
import io.varve.client.internal.json.Json;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/**
 * The token signing keys: a JSON Web Key Set file (RFC 7517) of private P-256 keys, identical on
 * all gateways of a cluster. The first key signs; all keys verify. To rotate a key, append the new
 * one on every gateway, then move it to the front on every gateway, and remove the old one once its
 * tokens have expired.
 *
 * <p>If {@link #reload()} finds the file unusable, it logs an error and keeps the current keys.
 * Thread-safe.
 */
public final class SigningKeys {
  private static final Logger LOG = LoggerFactory.getLogger(SigningKeys.class);

  /** The maximum number of keys in a file. */
  public static final int MAX_KEYS = 16;

  private final Path file;
  private volatile Keys keys;
  private volatile String complaint = "";

  private SigningKeys(Path file, Keys keys) {
    this.file = file;
    this.keys = keys;
  }

  /**
   * Loads a key file.
   *
   * @param createIfMissing whether to create a missing file with one new key
   * @throws IdentityFormatException if the file cannot be read or created, or is not a set of 1 to
   *     {@value #MAX_KEYS} private P-256 keys; the message names the file, the key and the fault
   */
  public static SigningKeys open(Path file, boolean createIfMissing) {
    if (createIfMissing && !Files.exists(file)) {
      try {
        create(file);
        LOG.info("created signing key file {}: every gateway of this cluster needs it", file);
      } catch (IdentityFormatException e) {
        // Another gateway may have created the file first.
        if (!Files.exists(file)) {
          throw e;
        }
      }
    }
    warnIfPublic(file);
    return new SigningKeys(file, parse(file, read(file)));
  }

  /**
   * Makes a file with one new key, readable by its owner only.
   *
   * @return the new key's id
   * @throws IdentityFormatException if the file exists, or cannot be written
   */
  public static String create(Path file) {
    ECKey key = PrivateKeys.generate();
    KeyFile.create(file, text(List.of(key)));
    return key.getKeyID();
  }

  /**
   * Appends a new key to a file, where it verifies but does not yet sign.
   *
   * @return the new key's id
   * @throws IdentityFormatException if the file is invalid, has {@value #MAX_KEYS} keys, or cannot
   *     be written
   */
  public static String add(Path file) {
    List<ECKey> keys = new ArrayList<>(parse(file, read(file)).all());
    if (keys.size() == MAX_KEYS) {
      throw new IdentityFormatException(
          "keys", file + " has " + MAX_KEYS + " keys, which is the limit: remove old ones first");
    }
    ECKey key = PrivateKeys.generate();
    keys.add(key);
    KeyFile.replace(file, text(keys));
    return key.getKeyID();
  }

  /** Returns the key ids, the active signing key's first. */
  public List<String> ids() {
    return keys.all().stream().map(ECKey::getKeyID).toList();
  }

  /** Reloads the keys if the file has changed. Blocks while reading the file. */
  public void reload() {
    try {
      String text = read(file);
      Keys now = keys;
      if (!text.equals(now.text())) {
        Keys next = parse(file, text);
        keys = next;
        LOG.info(
            "reloaded {}: signing with key {}, verifying with {} keys",
            file,
            next.all().get(0).getKeyID(),
            next.all().size());
      }
      complaint = "";
    } catch (IdentityFormatException e) {
      String message = String.valueOf(e.getMessage());
      if (!message.equals(complaint)) {
        complaint = message;
        LOG.error("cannot reload the signing keys, keeping the current ones: {}", message);
      }
    }
  }

  /** Returns the active key's id and signer. */
  Map.Entry<String, JWSSigner> signer() {
    Keys now = keys;
    return Map.entry(now.all().get(0).getKeyID(), now.signer());
  }

  /** Returns a key's verifier, or empty if the key is unknown. */
  Optional<JWSVerifier> verifier(String id) {
    return Optional.ofNullable(keys.verifiers().get(id));
  }

  /** Writes one key per line, for easy reordering in an editor. */
  private static String text(List<ECKey> keys) {
    return keys.stream()
        .map(SigningKeys::line)
        .collect(Collectors.joining(",\n", "{\"keys\":[\n", "\n]}\n"));
  }

  private static String line(ECKey key) {
    return Json.object(out -> PrivateKeys.write(out, key));
  }

  private static String read(Path file) {
    return KeyFile.read(file, "create one with 'varve token keygen --out " + file + "'");
  }

  private static Keys parse(Path file, String text) {
    List<ECKey> keys = new ArrayList<>();
    Map<String, JWSVerifier> verifiers = new LinkedHashMap<>();
    try {
      JsonNode set = StrictJson.parse(text);
      StrictJson.requireOnly(set, "a key set", Set.of("keys"));
      JsonNode list = set.path("keys");
      if (!list.isArray() || list.isEmpty() || list.size() > MAX_KEYS) {
        throw new IdentityFormatException(
            "keys", "'keys' must be an array of 1 to " + MAX_KEYS + " keys");
      }
      for (JsonNode node : list) {
        ECKey key = key(node, "keys[" + keys.size() + "]");
        if (verifiers.put(key.getKeyID(), Ecdsa.FASTEST.verifier(key.toECPublicKey())) != null) {
          throw new IdentityFormatException("kid", "two keys have the id '" + key.getKeyID() + "'");
        }
        keys.add(key);
      }
      return new Keys(
          text,
          List.copyOf(keys),
          Map.copyOf(verifiers),
          Ecdsa.FASTEST.signer(keys.get(0).toECPrivateKey()));
    } catch (IdentityFormatException e) {
      throw new IdentityFormatException(e.field(), file + ": " + e.getMessage());
    } catch (JOSEException e) {
      throw new IdentityFormatException("", file + ": " + e.getMessage());
    }
  }

  private static ECKey key(JsonNode node, String where) {
    try {
      return PrivateKeys.parse(node, "a signing key");
    } catch (IdentityFormatException e) {
      throw new IdentityFormatException(e.field(), where + ": " + e.getMessage());
    }
  }

  private static void warnIfPublic(Path file) {
    KeyFile.readByAll(file)
        .ifPresent(mode ->
            LOG.warn(
                "every user of this machine can read the signing keys in {} ({}) and"
                    + " impersonate any client; run 'chmod 600' on the file",
                file,
                mode));
  }

  private record Keys(
      String text, List<ECKey> all, Map<String, JWSVerifier> verifiers, JWSSigner signer) {}
}
