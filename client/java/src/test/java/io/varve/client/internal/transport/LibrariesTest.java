package io.varve.client.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LibrariesTest {

  @Test
  void minimumVersionsMatchPomAndDocs() throws IOException {
    assertThat(Path.of("..", "..", "pom.xml"))
        .content()
        .contains("<protoc.version>" + Libraries.PROTOBUF + "</protoc.version>");
    assertThat(Path.of("..", "..", "docs", "java-service.md"))
        .content()
        .contains("| Protocol Buffers | " + Libraries.PROTOBUF + " or newer")
        .contains("| gRPC | " + Libraries.GRPC + " or newer");
  }

  @ParameterizedTest
  @CsvSource({
    "protobuf-java, 'Protocol Buffers %s or newer (com.google.protobuf:protobuf-java)', none",
    "grpc-protobuf, 'gRPC %s or newer (io.grpc:grpc-bom)', grpc-api"
  })
  void missingLibraryErrorNamesRequiredVersion(String library, String needed, String found)
      throws Exception {
    String version = library.equals("protobuf-java") ? Libraries.PROTOBUF : Libraries.GRPC;
    List<URL> others = new ArrayList<>();
    for (String entry :
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"))
            .split(File.pathSeparator, -1)) {
      if (!entry.contains(library)) {
        others.add(Path.of(entry).toUri().toURL());
      }
    }
    try (URLClassLoader without =
        new URLClassLoader(others.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Method check = without.loadClass(Libraries.class.getName()).getDeclaredMethod("check");
      check.setAccessible(true);

      assertThatThrownBy(() -> check.invoke(null))
          .isInstanceOf(InvocationTargetException.class)
          .cause()
          .isInstanceOf(IllegalStateException.class)
          .message()
          .startsWith(
              "the Varve client needs " + needed.formatted(version) + "; this application has ")
          .containsPattern("; this application has (\\S*/)?" + found + "[^/]*$");
    }
  }
}
