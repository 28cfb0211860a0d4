package io.varve.testkit;

import io.varve.client.VarveClient;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;

/**
 * Injects {@link EmbeddedVarve}, {@link VarveClient} and {@link Specification} parameters into test
 * methods, {@code @BeforeEach}, {@code @AfterEach} and constructors; with one node per class, also
 * into {@code @BeforeAll} and {@code @AfterAll}.
 *
 * <p>A node starts on first use, is shared by a top-level test class and its {@code @Nested}
 * classes, and is closed after them. A test gets its own empty log if {@link
 * VarveTest#freshLogPerTest} is set or it takes a {@link Specification}. All such logs share one
 * node, unless the test takes the {@link EmbeddedVarve} and so gets its own. Parallel tests may
 * share a node.
 *
 * <p>Enable it with {@link VarveTest}, or with {@code @ExtendWith} for one node per class. Requires
 * JUnit Jupiter 5.12 or newer.
 */
@SuppressWarnings("deprecation") // JUnit 5 lacks the successor of getOrComputeIfAbsent.
public final class VarveExtension implements ParameterResolver {

  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(VarveExtension.class);

  private static final Map<Class<?>, Function<EmbeddedVarve, Object>> PARAMETERS =
      Map.of(
          EmbeddedVarve.class,
          varve -> varve,
          VarveClient.class,
          EmbeddedVarve::client,
          Specification.class,
          Specification::on);

  /** For JUnit. */
  public VarveExtension() {}

  /**
   * With one test instance per method, resolves constructor parameters in that method's context.
   */
  @Override
  public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
    return ExtensionContextScope.TEST_METHOD;
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return PARAMETERS.containsKey(parameter.getParameter().getType());
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    boolean fresh = needsFreshLog(context, type);
    if (fresh && !takesNode(context)) {
      VarveClient client =
          context
              .getStore(NAMESPACE)
              .getOrComputeIfAbsent("log", key -> new FreshLog(ofAllTests(context)), FreshLog.class)
              .client;
      return type == Specification.class ? Specification.with(client) : client;
    }
    return PARAMETERS.get(type).apply(node(context, fresh));
  }

  /** A test that takes the node needs its own, since it may restart it or use its default log. */
  private static boolean takesNode(ExtensionContext context) {
    List<Executable> asking = new ArrayList<>(List.of(context.getRequiredTestMethod()));
    for (Class<?> type = context.getRequiredTestClass();
        type != null;
        type = type.getEnclosingClass()) {
      asking.addAll(List.of(type.getDeclaredConstructors()));
      for (var around : List.of(BeforeEach.class, AfterEach.class)) {
        asking.addAll(
            AnnotationSupport.findAnnotatedMethods(type, around, HierarchyTraversalMode.TOP_DOWN));
      }
    }
    return asking.stream()
        .anyMatch(one -> List.of(one.getParameterTypes()).contains(EmbeddedVarve.class));
  }

  private static EmbeddedVarve ofAllTests(ExtensionContext context) {
    return context
        .getRoot()
        .getStore(NAMESPACE)
        .getOrComputeIfAbsent("all", key -> new Shared(), Shared.class)
        .varve;
  }

  private static boolean needsFreshLog(ExtensionContext context, Class<?> type) {
    boolean asked =
        context
            .getTestClass()
            .flatMap(VarveExtension::annotation)
            .map(VarveTest::freshLogPerTest)
            .orElse(false);
    boolean fresh = asked || context.getTestMethod().filter(VarveExtension::specifies).isPresent();
    if (asked && context.getTestMethod().isEmpty()) {
      throw new ParameterResolutionException(
          context.getRequiredTestClass().getName()
              + " asks for a fresh log per test, so there is no "
              + type.getSimpleName()
              + " for the whole class: take it as a parameter of the test or of @BeforeEach");
    }
    if (type == Specification.class && !fresh) {
      throw new ParameterResolutionException(
          "a Specification needs a log of its own: take it as a parameter of the test method, or"
              + " annotate "
              + context.getRequiredTestClass().getName()
              + " with @VarveTest(freshLogPerTest = true)");
    }
    return fresh;
  }

  private static EmbeddedVarve node(ExtensionContext context, boolean fresh) {
    // JUnit closes a store's values with its context. Lookups also see the stores of enclosing
    // contexts, hence two keys.
    return fresh
        ? context
            .getStore(NAMESPACE)
            .getOrComputeIfAbsent("test", key -> new OfTest(closer(context)), OfTest.class)
            .varve
        : topLevel(context)
            .getStore(NAMESPACE)
            .getOrComputeIfAbsent("class", key -> new Shared(), Shared.class)
            .varve;
  }

  private static BackgroundCloser closer(ExtensionContext context) {
    return context
        .getRoot()
        .getStore(NAMESPACE)
        .getOrComputeIfAbsent("closer", key -> new BackgroundCloser(), BackgroundCloser.class);
  }

  /** A store value that JUnit closes. Before 5.13, it closes only a {@code CloseableResource}. */
  @SuppressWarnings("deprecation")
  interface Closed extends ExtensionContext.Store.CloseableResource, AutoCloseable {
    @Override
    void close();
  }

  private static final class Shared implements Closed {
    private final EmbeddedVarve varve = EmbeddedVarve.start();

    @Override
    public void close() {
      varve.close();
    }
  }

  /** A log that one test has to itself, and a client of it. */
  private static final class FreshLog implements Closed {
    private final String name = "test-" + UUID.randomUUID();
    private final EmbeddedVarve varve;
    private final VarveClient client;

    FreshLog(EmbeddedVarve varve) {
      this.varve = varve;
      varve.client().logs().create(name);
      this.client = varve.clientBuilder().log(name).build();
    }

    @Override
    public void close() {
      client.close();
      varve.client().logs().drop(name);
    }
  }

  /** A node that is closed while the next test runs. */
  private static final class OfTest implements Closed {
    private final BackgroundCloser closer;
    private final EmbeddedVarve varve = EmbeddedVarve.start();

    OfTest(BackgroundCloser closer) {
      this.closer = closer;
    }

    @Override
    public void close() {
      closer.closeSoon(varve);
    }
  }

  /** A specification defines the whole history, so it needs an empty log. */
  private static boolean specifies(Method test) {
    return List.of(test.getParameterTypes()).contains(Specification.class);
  }

  private static ExtensionContext topLevel(ExtensionContext context) {
    ExtensionContext found = context;
    for (Optional<ExtensionContext> next = Optional.of(context);
        next.isPresent();
        next = next.get().getParent()) {
      if (next.get().getTestClass().isPresent()) {
        found = next.get();
      }
    }
    return found;
  }

  /** Finds the annotation on the class or an enclosing class. */
  private static Optional<VarveTest> annotation(Class<?> type) {
    for (Class<?> here = type; here != null; here = here.getEnclosingClass()) {
      Optional<VarveTest> found = AnnotationSupport.findAnnotation(here, VarveTest.class);
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }
}
