package io.varve.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Principal;
import java.security.PrivateKey;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Files as OpenSSL makes them. */
@Tag("system")
class ReloadingKeyManagerTest {
  private static final String EC = "ecparam -genkey -name prime256v1";

  @TempDir Path directory;

  /** Makes NAME/tls.key by an OpenSSL command, and NAME/tls.crt for it. */
  private Path make(String name, String key) throws Exception {
    Path made = Files.createDirectory(directory.resolve(name));
    String script =
        "openssl %s >tls.key && openssl req -x509 -key tls.key -subj /CN=%s -out tls.crt"
            .formatted(key, name);
    int exit =
        new ProcessBuilder("sh", "-c", script)
            .directory(made.toFile())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start()
            .waitFor();
    assertThat(exit).as("this test needs the program 'openssl'").isNotEqualTo(127);
    assertThat(exit).as(script).isZero();
    return made;
  }

  private static String subject(ReloadingKeyManager own) {
    return own.chain().get(0).getSubjectX500Principal().getName();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "genrsa -traditional 2048",
        "genrsa 2048",
        EC,
        "ecparam -genkey -noout -name secp384r1"
      })
  void readsEveryFormOfKeyAlsoFromOneFileThatWindowsSaved(String key) throws Exception {
    Path made = make("a", key);
    assertThat(subject(new ReloadingKeyManager(made.resolve("tls.crt"), made.resolve("tls.key"))))
        .isEqualTo("CN=a");

    String both =
        Files.readString(made.resolve("tls.key")) + Files.readString(made.resolve("tls.crt"));
    Path saved =
        Files.writeString(
            made.resolve("both.pem"), both.replace("\n", "\r\n"), StandardCharsets.UTF_16);
    assertThat(subject(new ReloadingKeyManager(saved, saved))).isEqualTo("CN=a");
  }

  @Test
  void followsSwappedLinksOnceCertificateAndKeyFit() throws Exception {
    Path first = make("first", EC);
    Path second = make("second", EC);
    Path chain = Files.createSymbolicLink(directory.resolve("tls.crt"), first.resolve("tls.crt"));
    Path key = Files.createSymbolicLink(directory.resolve("tls.key"), first.resolve("tls.key"));
    ReloadingKeyManager own = new ReloadingKeyManager(chain, key);
    String handshake = own.getServerAliases("EC", new Principal[0])[0];
    PrivateKey firstKey = own.getPrivateKey(handshake);

    Files.delete(chain);
    Files.createSymbolicLink(chain, second.resolve("tls.crt"));
    assertThatThrownBy(() -> new ReloadingKeyManager(chain, key))
        .hasMessage(key + " is not the private key of the certificate");
    Awaitility.await().during(Duration.ofSeconds(1)).until(() -> subject(own).equals("CN=first"));

    Files.delete(key);
    Files.createSymbolicLink(key, second.resolve("tls.key"));
    Awaitility.await().until(() -> subject(own).equals("CN=second"));
    assertThat(own.getPrivateKey(handshake)).as("of a handshake under way").isEqualTo(firstKey);
  }
}
