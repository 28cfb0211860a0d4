package io.varve.client.projections;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;

/** Implements the few methods of a large interface that a test needs. */
final class Proxies {
  private Proxies() {}

  interface Handler {
    @Nullable Object invoke(Method method, Object[] arguments) throws Exception;
  }

  /**
   * Returns a proxy that equals only itself. The handler may delegate with {@link Method#invoke}.
   */
  @SuppressWarnings("ReferenceEquality")
  static <T> T of(Class<T> type, Handler handler) {
    return type.cast(
        Proxy.newProxyInstance(
            Proxies.class.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              try {
                return switch (method.getName()) {
                  case "equals" -> proxy == arguments[0];
                  case "hashCode" -> System.identityHashCode(proxy);
                  case "toString" -> type.getSimpleName();
                  default -> handler.invoke(method, arguments);
                };
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }
}
