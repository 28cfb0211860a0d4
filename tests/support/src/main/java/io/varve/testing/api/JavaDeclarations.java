package io.varve.testing.api;

import static java.util.stream.Collectors.joining;

import java.lang.annotation.Inherited;
import java.lang.annotation.Repeatable;
import java.lang.annotation.Retention;
import java.lang.annotation.Target;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.lang.model.element.Element;
import javax.lang.model.element.ElementKind;
import javax.lang.model.element.ExecutableElement;
import javax.lang.model.element.Modifier;
import javax.lang.model.element.TypeElement;
import javax.lang.model.element.TypeParameterElement;
import javax.lang.model.element.VariableElement;
import javax.lang.model.type.DeclaredType;
import javax.lang.model.type.ExecutableType;
import javax.lang.model.type.TypeMirror;
import javax.lang.model.util.ElementFilter;
import javax.lang.model.util.Elements;
import javax.lang.model.util.Types;

/**
 * Describes a type as lines of a baseline. A change that breaks applications must remove a line. So
 * a set that must not grow, such as an enum's constants, is one line, and everything else has its
 * own.
 */
final class JavaDeclarations {
  /** Type annotations are no part of a baseline. */
  private static final Pattern TYPE_ANNOTATION = Pattern.compile(" @[\\w.]+ (?=\\[)|@[\\w.]+ ");

  private final Elements elements;
  private final Types types;

  JavaDeclarations(Elements elements, Types types) {
    this.elements = elements;
    this.types = types;
  }

  List<String> of(TypeElement type) {
    return Stream.of(
            Stream.of("is " + header(type)),
            supertypes(type.asType()).map(supertype -> "extends " + name(supertype)),
            members(type).map(member -> "{ " + member(type, member) + " }"),
            closedSets(type),
            annotationUse(type))
        .flatMap(Function.identity())
        .map(line -> type.getQualifiedName() + " " + line)
        .toList();
  }

  private static String header(TypeElement type) {
    // Whether an enum is final, sealed or abstract depends on the bodies of its constants.
    String modifiers =
        type.getKind() == ElementKind.CLASS
            ? modifiers(type, Modifier.STATIC, Modifier.ABSTRACT, Modifier.FINAL)
            : modifiers(type);
    return modifiers
        + type.getKind().name().toLowerCase(Locale.ROOT)
        + typeParameters(type.getTypeParameters());
  }

  /** Skips hidden supertypes, so that they can be renamed and moved. */
  private Stream<TypeMirror> supertypes(TypeMirror type) {
    return types.directSupertypes(type).stream()
        .filter(supertype -> !name(supertype).equals(Object.class.getName()))
        .flatMap(supertype -> isHidden(supertype) ? supertypes(supertype) : Stream.of(supertype));
  }

  /** Includes the members that the type inherits from hidden supertypes. */
  private Stream<? extends Element> members(TypeElement type) {
    return elements.getAllMembers(type).stream()
        .filter(member -> !(member instanceof TypeElement) && JavaApi.isVisible(member))
        .filter(member ->
            member.getEnclosingElement().equals(type)
                || !JavaApi.isExposed(member.getEnclosingElement()));
  }

  private String member(TypeElement owner, Element member) {
    TypeMirror type = types.asMemberOf((DeclaredType) owner.asType(), member);
    if (member instanceof VariableElement field) {
      // Applications compile a constant's value into their own classes.
      Object value = field.getConstantValue();
      return modifiers(field, Modifier.STATIC, Modifier.FINAL)
          + name(type)
          + " "
          + field.getSimpleName()
          + (value == null ? "" : " = " + elements.getConstantExpression(value));
    }
    ExecutableElement method = (ExecutableElement) member;
    ExecutableType signature = (ExecutableType) type;
    boolean extensible = !owner.getModifiers().contains(Modifier.FINAL);
    return (extensible
            ? modifiers(method, Modifier.STATIC, Modifier.FINAL)
            : modifiers(method, Modifier.STATIC))
        + (method.getTypeParameters().isEmpty()
            ? ""
            : typeParameters(method.getTypeParameters()) + " ")
        + (method.getKind() == ElementKind.CONSTRUCTOR
            ? owner.getSimpleName()
            : name(signature.getReturnType()) + " " + method.getSimpleName())
        + parameters(method, signature)
        + (signature.getThrownTypes().isEmpty()
            ? ""
            : " throws " + names(signature.getThrownTypes(), ", "));
  }

  /** What a pattern, an exhaustive switch, a subclass or the use of an annotation must cover. */
  private Stream<String> closedSets(TypeElement type) {
    if (type.getKind() == ElementKind.RECORD) {
      return line(
          "has components",
          type.getRecordComponents().stream().map(one -> one.getSimpleName().toString()));
    }
    if (type.getKind() == ElementKind.ENUM) {
      return line(
          "has constants",
          type.getEnclosedElements().stream()
              .filter(one -> one.getKind() == ElementKind.ENUM_CONSTANT)
              .map(one -> one.getSimpleName().toString()));
    }
    if (type.getModifiers().contains(Modifier.SEALED)) {
      return line(
          "permits",
          type.getPermittedSubclasses().stream()
              .map(one -> isHidden(one) ? "hidden types" : name(types.erasure(one)))
              .distinct()
              .sorted());
    }
    return canBeImplemented(type) ? line("requires", abstractMethods(type)) : Stream.empty();
  }

  private static boolean canBeImplemented(TypeElement type) {
    return type.getKind().isInterface()
        || (type.getModifiers().contains(Modifier.ABSTRACT)
            && ElementFilter.constructorsIn(type.getEnclosedElements()).stream()
                .anyMatch(JavaApi::isVisible));
  }

  private Stream<String> abstractMethods(TypeElement type) {
    List<ExecutableElement> methods = ElementFilter.methodsIn(elements.getAllMembers(type));
    return methods.stream()
        .filter(method -> method.getModifiers().contains(Modifier.ABSTRACT))
        .filter(method -> method.getDefaultValue() == null)
        .filter(method -> methods.stream().noneMatch(one -> elements.overrides(one, method, type)))
        .filter(method ->
            type.getKind() != ElementKind.ANNOTATION_TYPE
                || method.getEnclosingElement().equals(type))
        .map(method ->
            method.getSimpleName()
                + parameters(method, (ExecutableType) types.erasure(method.asType())))
        .distinct()
        .sorted();
  }

  /** Where an annotation may stand, how it is found, and the defaults of its elements. */
  private static Stream<String> annotationUse(TypeElement type) {
    if (type.getKind() != ElementKind.ANNOTATION_TYPE) {
      return Stream.empty();
    }
    Retention retention = type.getAnnotation(Retention.class);
    Target target = type.getAnnotation(Target.class);
    return Stream.of(
            Stream.of("has retention " + (retention == null ? "CLASS" : retention.value())),
            target == null
                ? Stream.of("targets any declaration")
                : Stream.of(target.value()).map(kind -> "targets " + kind),
            Stream.of(Inherited.class, Repeatable.class)
                .filter(marker -> type.getAnnotation(marker) != null)
                .map(marker -> "is @" + marker.getSimpleName()),
            ElementFilter.methodsIn(type.getEnclosedElements()).stream()
                .filter(element -> element.getDefaultValue() != null)
                .map(one -> "defaults " + one.getSimpleName() + " to " + one.getDefaultValue()))
        .flatMap(Function.identity());
  }

  private boolean isHidden(TypeMirror type) {
    return !JavaApi.isExposed(types.asElement(type));
  }

  private static Stream<String> line(String label, Stream<String> items) {
    return Stream.of(items.collect(joining(", ", label + " [", "]")));
  }

  /** Returns the element's visibility, and those of the given modifiers that it has. */
  private static String modifiers(Element element, Modifier... relevant) {
    Set<Modifier> present = element.getModifiers();
    return Stream.concat(Stream.of(Modifier.PUBLIC, Modifier.PROTECTED), Stream.of(relevant))
        .filter(present::contains)
        .map(modifier -> modifier + " ")
        .collect(joining());
  }

  private static String typeParameters(List<? extends TypeParameterElement> parameters) {
    return parameters.isEmpty()
        ? ""
        : parameters.stream()
            .map(one -> one.getSimpleName() + " extends " + names(one.getBounds(), " & "))
            .map(one -> one.replaceFirst(" extends java\\.lang\\.Object$", ""))
            .collect(joining(", ", "<", ">"));
  }

  private static String parameters(ExecutableElement method, ExecutableType signature) {
    String list = names(signature.getParameterTypes(), ", ");
    return "(" + (method.isVarArgs() ? list.replaceFirst("\\[]$", "...") : list) + ")";
  }

  private static String names(List<? extends TypeMirror> list, String separator) {
    return list.stream().map(JavaDeclarations::name).collect(joining(separator));
  }

  private static String name(TypeMirror type) {
    return TYPE_ANNOTATION.matcher(type.toString().replace("...", "[]")).replaceAll("");
  }
}
