package io.varve.client.localfirst;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Base64;
import java.util.List;

/**
 * The client's key file, readable only by its owner: the private key (PKCS #8) and the public key
 * (X.509), one base64 line each.
 */
final class ClientKeyFile {

  private static final String CURVE = "secp256r1";

  private ClientKeyFile() {}

  /**
   * Loads the key pair, or generates and durably stores one if the file does not exist.
   *
   * @throws LocalBufferException if the file cannot be read or written, or holds no key pair
   */
  static DeviceKey loadOrMake(Path file) {
    try {
      if (Files.exists(file)) {
        return load(file);
      }
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec(CURVE));
      KeyPair pair = generator.generateKeyPair();
      String text =
          encoded(pair.getPrivate().getEncoded()) + "\n" + encoded(pair.getPublic().getEncoded());
      OwnerOnlyFiles.write(file, text + "\n");
      return DeviceKey.of(pair);
    } catch (IOException e) {
      throw new LocalBufferException("cannot read or write the key file " + file + ": " + e, e);
    } catch (GeneralSecurityException e) {
      throw new LocalBufferException("cannot generate a P-256 key pair: " + e, e);
    }
  }

  private static DeviceKey load(Path file) throws IOException {
    try {
      List<String> lines = Files.readAllLines(file, StandardCharsets.US_ASCII);
      KeyFactory keys = KeyFactory.getInstance("EC");
      PrivateKey privateKey =
          keys.generatePrivate(
              new PKCS8EncodedKeySpec(Base64.getDecoder().decode(lines.get(0).strip())));
      PublicKey publicKey =
          keys.generatePublic(
              new X509EncodedKeySpec(Base64.getDecoder().decode(lines.get(1).strip())));
      return DeviceKey.of(new KeyPair(publicKey, privateKey));
    } catch (GeneralSecurityException | IllegalArgumentException | IndexOutOfBoundsException e) {
      throw new LocalBufferException(
          "the key file "
              + file
              + " is damaged. Restore it from a copy, or move it and the buffer's file away to start"
              + " as a new client",
          e);
    }
  }

  private static String encoded(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }
}
