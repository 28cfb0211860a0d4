package io.varve.gateway.endpoints;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.gateway.TestCallers;
import io.varve.gateway.TestGateway;
import io.varve.gateway.TlsFiles;
import io.varve.testing.SelfSigned;
import io.varve.testkit.EmbeddedVarve;
import io.varve.testkit.VarveTest;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@VarveTest
@Tag("integration")
class TlsTest {

  @TempDir private Path directory;

  @Test
  void http1AndHttp2AreNegotiatedOverTls(EmbeddedVarve varve) throws Exception {
    SelfSigned server = SelfSigned.make(directory, "server", "IP:127.0.0.1,DNS:localhost");
    TlsFiles files = new TlsFiles(server.certificate(), server.key());
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    try (InputStream pem = Files.newInputStream(server.certificate())) {
      trusted.setCertificateEntry(
          "server", CertificateFactory.getInstance("X.509").generateCertificate(pem));
    }
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);

    try (TestGateway gateway =
        TestGateway.start(varve.target(), new TestCallers(), config -> config.tls(files))) {
      assertThat(gateway.uri().getScheme()).isEqualTo("https");
      for (HttpClient.Version version : HttpClient.Version.values()) {
        HttpClient client = HttpClient.newBuilder().sslContext(context).version(version).build();

        HttpResponse<String> answer =
            client.send(
                HttpRequest.newBuilder(gateway.uri().resolve("/v1/head"))
                    .header("Authorization", "Bearer " + TestCallers.OPEN)
                    .build(),
                BodyHandlers.ofString());

        assertThat(answer.version()).isEqualTo(version);
        assertThat(answer.statusCode()).isEqualTo(200);
      }
    }
  }
}
