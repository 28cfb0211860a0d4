package io.varve.deployment.sbom;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Adds the libraries that the distribution's jars shade to its CycloneDX SBOM. The POMs do not name
 * them, so vulnerability scanners would miss them. A build tool, not part of the distribution.
 */
public final class ShadedLibraries {
  private static final String UNDECLARED = "undeclared.properties";

  /** A copy of a Maven artifact inside the jar with the file name {@code jar}. */
  public record Copy(String jar, String group, String artifact, String version) {
    String purl() {
      return "pkg:maven/" + group + "/" + artifact + "@" + version;
    }
  }

  private ShadedLibraries() {}

  /** Takes the distribution's {@code lib} directory, and the SBOM to rewrite. */
  public static void main(String[] arguments) throws IOException {
    ObjectMapper json = new ObjectMapper();
    Path file = Path.of(arguments[1]);
    ObjectNode sbom = (ObjectNode) json.readTree(file.toFile());
    for (Copy copy : in(Path.of(arguments[0]))) {
      sbom.withArrayProperty("components")
          .addObject()
          .put("type", "library")
          .put("bom-ref", copy.jar() + "!" + copy.purl())
          .put("group", copy.group())
          .put("name", copy.artifact())
          .put("version", copy.version())
          .put("purl", copy.purl())
          .putArray("properties")
          .addObject()
          .put("name", "varve:shaded-in")
          .put("value", copy.jar());
    }
    json.writerWithDefaultPrettyPrinter().writeValue(file.toFile(), sbom);
  }

  /**
   * Returns the shaded libraries of all jars in a directory.
   *
   * @throws IllegalStateException if {@code undeclared.properties} names a jar that is missing
   */
  public static List<Copy> in(Path lib) throws IOException {
    List<Copy> copies = new ArrayList<>();
    try (Stream<Path> files = Files.list(lib)) {
      for (Path jar : files.filter(file -> file.toString().endsWith(".jar")).sorted().toList()) {
        copies.addAll(declared(jar));
      }
    }
    Properties undeclared = load(ShadedLibraries.class.getResourceAsStream(UNDECLARED));
    for (String jar : undeclared.stringPropertyNames().stream().sorted().toList()) {
      if (Files.notExists(lib.resolve(jar))) {
        throw new IllegalStateException(UNDECLARED + " names " + jar + ", which is not in " + lib);
      }
      for (String coordinates : undeclared.getProperty(jar).split(" +", -1)) {
        String[] parts = coordinates.split(":", -1);
        copies.add(new Copy(jar, parts[0], parts[1], parts[2]));
      }
    }
    return copies;
  }

  /** Reads the Maven metadata that shading copies into a jar. */
  private static List<Copy> declared(Path jar) throws IOException {
    String name = jar.getFileName().toString();
    List<Copy> copies = new ArrayList<>();
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        if (entry.getName().matches("META-INF/maven/.*/pom\\.properties")) {
          Properties pom = load(zip.getInputStream(entry));
          String version = pom.getProperty("version");
          // The jar's own modules have its version.
          if (!name.contains("-" + version)) {
            copies.add(
                new Copy(name, pom.getProperty("groupId"), pom.getProperty("artifactId"), version));
          }
        }
      }
    }
    return copies;
  }

  private static Properties load(InputStream in) throws IOException {
    try (in) {
      Properties properties = new Properties();
      properties.load(in);
      return properties;
    }
  }
}
