package io.varve.gateway.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientKeyPairTest {
  @TempDir Path directory;

  @Test
  void challengeSignatureVerifiesWithPublicKey() {
    ClientKeyPair pair = ClientKeyPair.generate();

    String answer = pair.answer("varve", "a challenge");

    assertThat(
            pair.publicKey()
                .verifies(TokenIssuer.toSign("varve", "a challenge"), StrictBase64.decode(answer)))
        .isTrue();
    assertThat(ClientKeyPair.generate().publicKey()).isNotEqualTo(pair.publicKey());
  }

  @Test
  void newKeyFileIsOwnerOnlyAndReused() throws Exception {
    Path file = directory.resolve("new/keys/client.json");

    ClientKeyPair made = ClientKeyPair.open(file);

    assertThat(ClientKeyPair.open(file).publicKey()).isEqualTo(made.publicKey());
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    for (Path parent : Set.of(directory.resolve("new"), directory.resolve("new/keys"))) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(parent)))
          .isEqualTo("rwx------");
    }
    assertThat(ClientKeyPair.warning(file)).isEmpty();
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    assertThat(ClientKeyPair.warning(file).orElseThrow()).contains("chmod 600");
  }

  /** Commands that start concurrently must get the same client id. */
  @Test
  void concurrentOpensCreateOneKey() {
    Path file = directory.resolve("client.json");

    Set<ClientKey> keys =
        IntStream.range(0, 16)
            .parallel()
            .mapToObj(i -> ClientKeyPair.open(file).publicKey())
            .collect(Collectors.toSet());

    assertThat(keys).hasSize(1);
    assertThat(directory).isDirectoryNotContaining("glob:**.new");
  }

  @Test
  void fileWithoutPrivateKeyIsRejectedAndUnchanged() throws Exception {
    Path file = Files.writeString(directory.resolve("public.jwk"), new Device().jwk());
    String before = Files.readString(file);

    assertThatThrownBy(() -> ClientKeyPair.open(file))
        .isInstanceOf(IdentityFormatException.class)
        .hasMessageContaining(file.toString());
    assertThat(Files.readString(file)).isEqualTo(before);
    assertThatThrownBy(() -> ClientKeyPair.open(file.resolve("below/a/file")))
        .isInstanceOf(IdentityFormatException.class)
        .hasMessageContaining("cannot create");
  }
}
