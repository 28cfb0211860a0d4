package io.varve.testing.api;

import com.sun.source.util.JavacTask;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import javax.lang.model.element.Element;
import javax.lang.model.element.Modifier;
import javax.lang.model.element.PackageElement;
import javax.lang.model.element.TypeElement;
import javax.lang.model.util.ElementFilter;
import javax.lang.model.util.Elements;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;

/**
 * The public API of compiled classes. Every package belongs to it, unless the package is internal.
 * The compiler reads the classes, because reflection fails on a class whose optional library is
 * absent.
 *
 * @param typeNames the binary names of the public and protected types
 * @param declarations the lines of the baseline
 */
public record JavaApi(Set<String> typeNames, Set<String> declarations) {
  /** A new internal package must have {@code internal} in its name. */
  private static final Pattern INTERNAL_PACKAGE = Pattern.compile(".*\\.internal(\\..*)?");

  /** Reads the main classes of the module whose tests are running. */
  public static JavaApi ofThisModule() throws IOException {
    List<Path> dependencies =
        Pattern.compile(File.pathSeparator)
            .splitAsStream(System.getProperty("java.class.path"))
            .map(Path::of)
            .toList();
    return of(Path.of("target", "classes"), dependencies);
  }

  /** Reads a jar or a directory of classes. */
  public static JavaApi of(Path classes, List<Path> dependencies) throws IOException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
      List<String> topLevel = topLevelTypes(classes, files);
      List<Path> classPath = new ArrayList<>(List.of(classes));
      classPath.addAll(dependencies);
      files.setLocationFromPaths(StandardLocation.CLASS_PATH, classPath);
      JavacTask task = (JavacTask) compiler.getTask(null, files, null, null, null, null);
      Elements elements = task.getElements();
      JavaDeclarations declarations = new JavaDeclarations(elements, task.getTypes());

      Set<String> names = new TreeSet<>();
      Set<String> lines = new TreeSet<>();
      for (String name : topLevel) {
        for (TypeElement type : withNestedTypes(elements.getTypeElement(name))) {
          if (isExposed(type)) {
            names.add(elements.getBinaryName(type).toString());
            lines.addAll(declarations.of(type));
          }
        }
      }
      return new JavaApi(names, lines);
    }
  }

  /** Returns whether applications may name this package, type or member. */
  static boolean isExposed(Element element) {
    if (element instanceof PackageElement container) {
      return !INTERNAL_PACKAGE.matcher(container.getQualifiedName()).matches();
    }
    return isVisible(element) && isExposed(element.getEnclosingElement());
  }

  static boolean isVisible(Element element) {
    return element.getModifiers().contains(Modifier.PUBLIC)
        || element.getModifiers().contains(Modifier.PROTECTED);
  }

  private static List<String> topLevelTypes(Path classes, StandardJavaFileManager files)
      throws IOException {
    files.setLocationFromPaths(StandardLocation.CLASS_PATH, List.of(classes));
    List<String> names = new ArrayList<>();
    for (JavaFileObject file :
        files.list(StandardLocation.CLASS_PATH, "", Set.of(JavaFileObject.Kind.CLASS), true)) {
      String name = files.inferBinaryName(StandardLocation.CLASS_PATH, file);
      if (!name.contains("$") && !name.endsWith("-info")) {
        names.add(name);
      }
    }
    if (names.isEmpty()) {
      throw new IOException("no classes in " + classes.toAbsolutePath());
    }
    return names;
  }

  private static List<TypeElement> withNestedTypes(TypeElement type) {
    List<TypeElement> all = new ArrayList<>(List.of(type));
    ElementFilter.typesIn(type.getEnclosedElements())
        .forEach(nested -> all.addAll(withNestedTypes(nested)));
    return all;
  }
}
