package io.varve.spring;

import io.varve.client.ErasureNotice;
import io.varve.client.groups.Delivered;
import io.varve.client.groups.GroupConsumer;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ReflectionUtils;

/** A method with {@link GroupHandler}, and its bean. */
record HandlerMethod(String group, Object bean, Method method) {
  /**
   * Finds the application's handler methods.
   *
   * @throws IllegalStateException if one has an invalid signature
   */
  static List<HandlerMethod> of(ConfigurableListableBeanFactory beans) {
    List<HandlerMethod> found = new ArrayList<>();
    for (String name : beans.getBeanNamesForType(Object.class, false, false)) {
      Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
      if (type == null || !AnnotationUtils.isCandidateClass(type, GroupHandler.class)) {
        continue;
      }
      MethodIntrospector.MetadataLookup<GroupHandler> annotation =
          method -> AnnotatedElementUtils.findMergedAnnotation(method, GroupHandler.class);
      MethodIntrospector.selectMethods(type, annotation)
          .forEach(
              (method, handler) -> {
                check(method);
                Object bean = beans.getBean(name);
                // Through the bean's proxy, so that transactions and the like apply.
                Method invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
                ReflectionUtils.makeAccessible(invocable);
                found.add(new HandlerMethod(handler.value(), bean, invocable));
              });
    }
    return found;
  }

  private static void check(Method method) {
    Class<?>[] takes = method.getParameterTypes();
    boolean fits =
        takes.length == 1
            || (takes.length == 2 && takes[0] != Delivered.class && takes[1] == Delivered.class);
    if (!fits || method.getReturnType() != void.class) {
      throw new IllegalStateException(
          method
              + " cannot be a @GroupHandler: one returns void, and takes an event, an event and Delivered, or Delivered");
    }
  }

  /** The event class that the method takes; empty for raw and erasure handlers. */
  Optional<Class<?>> eventClass() {
    Class<?> first = method.getParameterTypes()[0];
    return first == Delivered.class || first == ErasureNotice.class
        ? Optional.empty()
        : Optional.of(first);
  }

  void addTo(GroupConsumer.Builder consumer) {
    Class<?> first = method.getParameterTypes()[0];
    if (first == Delivered.class) {
      consumer.otherwise(delivered -> call(delivered, delivered));
    } else if (first == ErasureNotice.class) {
      consumer.onErased(this::call);
    } else {
      consumer.on(first, this::call);
    }
  }

  private void call(Object first, Delivered delivered) throws Exception {
    try {
      method.invoke(
          bean,
          method.getParameterCount() == 1 ? new Object[] {first} : new Object[] {first, delivered});
    } catch (InvocationTargetException thrown) {
      ReflectionUtils.rethrowException(thrown.getCause());
    }
  }
}
