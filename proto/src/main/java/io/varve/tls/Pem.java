package io.varve.tls;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads certificates and private keys as OpenSSL and cert-manager write them. */
public final class Pem {
  private static final Pattern KEY =
      Pattern.compile("-----BEGIN (RSA |EC |)PRIVATE KEY-----([A-Za-z0-9+/=\\s]+)-----END ");
  private static final Pattern CERTIFICATE =
      Pattern.compile("-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----");
  private static final int SEQUENCE = 0x30;
  private static final int OCTET_STRING = 0x04;
  private static final byte[] VERSION_0 = {2, 1, 0};

  private Pem() {}

  /** All certificates of a file; at least one. */
  public static List<X509Certificate> certificates(Path file) throws IOException {
    try {
      List<X509Certificate> all =
          CertificateFactory.getInstance("X.509")
              .generateCertificates(new ByteArrayInputStream(certificateBlocks(read(file))))
              .stream()
              .map(X509Certificate.class::cast)
              .toList();
      if (all.isEmpty()) {
        throw new CertificateException("it is empty");
      }
      return all;
    } catch (CertificateException e) {
      throw new IOException(
          "cannot use "
              + file
              + " for TLS: it must be a PEM file with certificates: "
              + e.getMessage(),
          e);
    }
  }

  /** Extracts the certificate blocks, since the file may also contain the key. */
  private static byte[] certificateBlocks(String text) {
    String blocks =
        CERTIFICATE
            .matcher(text)
            .results()
            .map(block -> block.group() + "\n")
            .collect(Collectors.joining());
    return (blocks.isEmpty() ? text : blocks).getBytes(StandardCharsets.ISO_8859_1);
  }

  /** Reads a private key (PKCS #8, PKCS #1 or SEC 1) and checks that it matches the public key. */
  static PrivateKey privateKey(Path file, PublicKey partner) throws IOException {
    Matcher block = KEY.matcher(read(file));
    if (!block.find()) {
      throw new IOException(
          "cannot use " + file + " for TLS: it must be a PEM file with an unencrypted private key");
    }
    try {
      byte[] der = Base64.getMimeDecoder().decode(block.group(2));
      // The JDK reads only PKCS #8, which wraps the other formats with an algorithm identifier.
      byte[] pkcs8 =
          block.group(1).isEmpty()
              ? der
              : element(SEQUENCE, VERSION_0, algorithm(partner), element(OCTET_STRING, der));
      PrivateKey key =
          KeyFactory.getInstance(partner.getAlgorithm())
              .generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
      requirePair(key, partner);
      return key;
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new IOException(file + " is not the private key of the certificate", e);
    }
  }

  private static void requirePair(PrivateKey key, PublicKey partner)
      throws GeneralSecurityException {
    Signature signature =
        Signature.getInstance(
            switch (key.getAlgorithm()) {
              case "RSA" -> "SHA256withRSA";
              case "EC" -> "SHA256withECDSA";
              default -> key.getAlgorithm();
            });
    signature.initSign(key);
    signature.update(partner.getEncoded());
    byte[] signed = signature.sign();
    signature.initVerify(partner);
    signature.update(partner.getEncoded());
    if (!signature.verify(signed)) {
      throw new InvalidKeyException("the key does not match the certificate's public key");
    }
  }

  /**
   * Returns the key's algorithm identifier: its first DER element, assumed shorter than 128 bytes.
   */
  private static byte[] algorithm(PublicKey key) {
    byte[] der = key.getEncoded();
    int start = der[1] >= 0 ? 2 : 2 + (der[1] & 0x7f);
    return Arrays.copyOfRange(der, start, start + 2 + der[start + 1]);
  }

  /** A DER element of less than 64 KiB. */
  private static byte[] element(int tag, byte[]... parts) {
    int length = Stream.of(parts).mapToInt(part -> part.length).sum();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (length > 0xff) {
      out.write(0x82);
      out.write(length >> 8);
    } else if (length > 0x7f) {
      out.write(0x81);
    }
    out.write(length);
    Stream.of(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }

  /** Reads PEM as ASCII, dropping byte-order marks and the zero bytes of UTF-16. */
  private static String read(Path file) throws IOException {
    if (!Files.isReadable(file)) {
      throw new IOException(
          file + (Files.exists(file) ? " is not readable by this user" : " does not exist"));
    }
    String all = Files.readString(file, StandardCharsets.ISO_8859_1);
    String ascii = all.replaceAll("[^\\x01-\\x7f]", "");
    // Anything else, such as a certificate in binary, is left as it is.
    return ascii.contains("-----BEGIN ") ? ascii : all;
  }
}
