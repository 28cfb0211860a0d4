package io.varve.gateway.identity;

import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.util.Base64URL;
import java.util.List;
import org.junit.jupiter.api.Test;

class EcdsaTest {
  private static final JWSHeader ES256 = new JWSHeader(JWSAlgorithm.ES256);
  private static final List<Ecdsa> PROVIDERS = List.of(Ecdsa.FASTEST, new Ecdsa(null));

  private final ECKey key = PrivateKeys.generate();

  @Test
  void usesConscrypt() throws JOSEException {
    assertThat(Ecdsa.FASTEST.signer(key.toECPrivateKey()).getJCAContext().getProvider().getName())
        .isEqualTo("Conscrypt");
  }

  @Test
  void providersVerifyEachOthersSignatures() throws JOSEException {
    for (Ecdsa signing : PROVIDERS) {
      Base64URL signature = signing.signer(key.toECPrivateKey()).sign(ES256, new byte[] {1});
      for (Ecdsa verifying : PROVIDERS) {
        JWSVerifier verifier = verifying.verifier(key.toECPublicKey());
        assertThat(verifier.verify(ES256, new byte[] {1}, signature)).isTrue();
        assertThat(verifier.verify(ES256, new byte[] {2}, signature)).isFalse();
        assertThat(verifier.verify(ES256, new byte[] {1}, Base64URL.encode(new byte[64])))
            .isFalse();
      }
    }
  }
}
