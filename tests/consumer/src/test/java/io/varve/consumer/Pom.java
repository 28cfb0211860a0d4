package io.varve.consumer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.Node;
import org.xml.sax.SAXException;

/** One of this project's {@code pom.xml} files, without inheritance or interpolation. */
record Pom(Path directory, Element root) {

  static Pom in(Path directory) throws IOException {
    try (var in = Files.newInputStream(directory.resolve("pom.xml"))) {
      return new Pom(
          directory,
          DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(in).getDocumentElement());
    } catch (ParserConfigurationException | SAXException broken) {
      throw new IOException(broken);
    }
  }

  String artifact() {
    return text(root, "artifactId").orElseThrow();
  }

  String version() {
    return text(root, "version")
        .or(() -> below("parent").stream().findFirst().flatMap(parent -> text(parent, "version")))
        .orElseThrow();
  }

  /** Returns whether its packaging is {@code pom}. */
  boolean isPom() {
    return text(root, "packaging").equals(Optional.of("pom"));
  }

  List<String> modules() {
    return below("modules", "module").stream().map(Element::getTextContent).toList();
  }

  List<Pom> publishedModules() throws IOException {
    List<Pom> published = new ArrayList<>();
    for (String module : modules()) {
      Pom pom = in(directory.resolve(module));
      if (pom.below("properties", "maven.deploy.skip").stream()
          .noneMatch(skip -> skip.getTextContent().equals("true"))) {
        published.add(pom);
      }
    }
    return published;
  }

  /** Returns the artifact ids of its dependencies in a group, in any scope. */
  List<String> dependencies(String group) {
    return below("dependencies", "dependency").stream()
        .filter(dependency -> text(dependency, "groupId").equals(Optional.of(group)))
        .map(dependency -> text(dependency, "artifactId").orElseThrow())
        .toList();
  }

  /** The version that it manages for a plugin. */
  String managedPlugin(String artifact) {
    return below("build", "pluginManagement", "plugins", "plugin").stream()
        .filter(plugin -> text(plugin, "artifactId").equals(Optional.of(artifact)))
        .findFirst()
        .flatMap(plugin -> text(plugin, "version"))
        .orElseThrow();
  }

  List<Element> below(String... path) {
    Stream<Element> found = Stream.of(root);
    for (String name : path) {
      found = found.flatMap(parent -> children(parent, name).stream());
    }
    return found.toList();
  }

  static Optional<String> text(Element parent, String name) {
    return children(parent, name).stream().map(Element::getTextContent).findFirst();
  }

  private static List<Element> children(Element parent, String name) {
    List<Element> found = new ArrayList<>();
    for (Node child = parent.getFirstChild(); child != null; child = child.getNextSibling()) {
      if (child instanceof Element element && element.getTagName().equals(name)) {
        found.add(element);
      }
    }
    return found;
  }
}
