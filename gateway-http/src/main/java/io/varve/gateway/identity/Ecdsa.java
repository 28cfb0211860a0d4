package io.varve.gateway.identity;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.Provider;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import org.conscrypt.Conscrypt;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Creates ES256 signers and verifiers. They use Conscrypt, which is over ten times as fast as the
 * JDK, wherever its native library loads. Thread-safe.
 */
final class Ecdsa {
  static final Ecdsa FASTEST = new Ecdsa(conscrypt());

  private final @Nullable Provider provider;

  /**
   * @param provider null for the JDK's
   */
  Ecdsa(@Nullable Provider provider) {
    this.provider = provider;
  }

  /** The provider is not installed, which would change TLS for the whole process. */
  private static @Nullable Provider conscrypt() {
    try {
      return Conscrypt.newProvider();
    } catch (LinkageError e) {
      LoggerFactory.getLogger(Ecdsa.class)
          .warn("sign-ins are slower, because Conscrypt cannot be loaded: {}", e.toString());
      return null;
    }
  }

  JWSSigner signer(ECPrivateKey key) throws JOSEException {
    ECDSASigner signer = new ECDSASigner((ECPrivateKey) translate(key));
    signer.getJCAContext().setProvider(provider);
    return signer;
  }

  /** The verifier rejects zero and values beyond the curve order itself, whatever the provider. */
  JWSVerifier verifier(ECPublicKey key) throws JOSEException {
    ECDSAVerifier verifier = new ECDSAVerifier((ECPublicKey) translate(key));
    verifier.getJCAContext().setProvider(provider);
    return verifier;
  }

  /** Otherwise the provider would convert the key for each signature. */
  private Key translate(Key key) throws JOSEException {
    try {
      return provider == null ? key : KeyFactory.getInstance("EC", provider).translateKey(key);
    } catch (GeneralSecurityException e) {
      throw new JOSEException("invalid key: " + e.getMessage(), e);
    }
  }
}
