package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.deployment.sbom.ShadedLibraries;
import io.varve.deployment.sbom.ShadedLibraries.Copy;
import io.varve.testing.Checkout;
import io.varve.testing.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.ObjectMapper;

/** Checks the libraries that the distribution's jars shade. */
class ShadedLibrariesTest {
  private static final Path LIB = Checkout.file("deploy/target/varve/lib");
  private static final String TRANSPORT =
      "varve-grpc-netty-" + System.getProperty("varve.version") + ".jar";

  @TempDir Path directory;

  @Test
  void grpcUsesTheSameNettyVersionAsTheGateway() throws IOException {
    assertThat(LIB).isDirectoryNotContaining("glob:**/grpc-netty*");
    assertThat(ShadedLibraries.in(LIB))
        .filteredOn(copy -> copy.jar().equals(TRANSPORT) && copy.artifact().endsWith("-http2"))
        .singleElement()
        .satisfies(copy ->
            assertThat(LIB.resolve("netty-codec-http2-" + copy.version() + ".jar")).exists());
  }

  @Test
  void securityPageNamesTheNettyOfThePeerPort() throws IOException {
    assertThat(ShadedLibraries.in(LIB))
        .filteredOn(copy -> copy.jar().startsWith("ratis-") && copy.artifact().endsWith("-http2"))
        .singleElement()
        .satisfies(copy ->
            assertThat(Checkout.file("docs/security-reference.md"))
                .content()
                .contains(copy.jar(), "Netty " + copy.version().replace(".Final", "")));
  }

  /** Without them, gRPC silently falls back to slower transport and TLS code. */
  @Tag("integration")
  @Test
  void shadedNettyLoadsItsNativeLibraries() throws IOException {
    Path program =
        Files.writeString(
            directory.resolve("Natives.java"),
            """
            class Natives {
              public static void main(String[] arguments) {
                io.grpc.netty.shaded.io.netty.channel.epoll.Epoll.ensureAvailability();
                io.grpc.netty.shaded.io.netty.handler.ssl.OpenSsl.ensureAvailability();
                System.out.println("loaded");
              }
            }
            """);
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();

    assertThat(
            Programs.run(
                List.of(java, "-cp", LIB.resolve(TRANSPORT).toString(), program.toString())))
        .contains("loaded");
  }

  @Test
  void sbomListsShadedCopies() throws IOException {
    Path sbom = Files.writeString(directory.resolve("sbom.json"), "{\"components\": []}");

    ShadedLibraries.main(new String[] {LIB.toString(), sbom.toString()});

    assertThat(new ObjectMapper().readTree(sbom.toFile()).findValuesAsString("bom-ref"))
        .doesNotHaveDuplicates()
        .anyMatch(ref -> ref.matches("ratis-thirdparty.*!pkg:maven/io.netty/netty-codec-http2@.*"))
        .anyMatch(ref -> ref.matches("armeria.*!pkg:maven/org.bouncycastle/bcprov.*"))
        .anyMatch(ref -> ref.matches("varve-mvstore.*!pkg:maven/com.h2database/h2-mvstore@.*"))
        .noneMatch(ref -> ref.startsWith("icu4j"));
  }

  @Test
  void thirdPartyListHasTheVersionOfEveryShadedCopy() throws IOException {
    List<String> entries =
        List.of(Files.readString(LIB.resolveSibling("THIRD-PARTY.txt")).split("\n\n", -1));
    for (Copy copy : ShadedLibraries.in(LIB)) {
      // Guava's placeholder has no content.
      if (!copy.artifact().equals("listenablefuture")) {
        assertThat(entries)
            .filteredOn(entry -> entry.contains(" " + copy.jar() + "\n"))
            .singleElement()
            .asString()
            .contains(" " + copy.version() + ";");
      }
    }
  }
}
