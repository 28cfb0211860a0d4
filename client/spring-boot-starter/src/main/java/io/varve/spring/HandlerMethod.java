package io.varve.spring;

import io.varve.client.ErasureNotice;
import io.varve.client.groups.Delivered;
import io.varve.client.groups.GroupConsumer;
import java.lang.annotation.Annotation;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.interceptor.AsyncExecutionInterceptor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.Pointcuts;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.config.TaskManagementConfigUtils;
import org.springframework.util.ConcurrentReferenceHashMap;
import org.springframework.util.ReflectionUtils;

/** A method with {@link GroupHandler}, and its bean. */
record HandlerMethod(String group, Object bean, Method method) {

  /** Prototypes are checked whenever one is created. */
  private static final Map<Class<?>, Map<Method, String>> DECLARED =
      new ConcurrentReferenceHashMap<>();

  /** Returns a class's handler methods, each with its group. */
  static Map<Method, String> declaredBy(Class<?> type) {
    return DECLARED.computeIfAbsent(type, HandlerMethod::find);
  }

  private static Map<Method, String> find(Class<?> type) {
    MethodIntrospector.MetadataLookup<String> group =
        method -> {
          GroupHandler handler =
              AnnotatedElementUtils.findMergedAnnotation(method, GroupHandler.class);
          return handler == null ? null : handler.value();
        };
    return AnnotationUtils.isCandidateClass(type, GroupHandler.class)
        ? MethodIntrospector.selectMethods(type, group)
        : Map.of();
  }

  /**
   * Prepares to call the method through the bean's proxy, so that transactions and the like apply.
   *
   * @throws IllegalStateException if a call could return without the event being handled
   */
  static HandlerMethod of(String group, Object bean, Method method, BeanFactory beans) {
    check(method);
    if (!group.matches("[A-Za-z0-9._-]{1,128}")) {
      throw refused(
          method, "a group name must be 1 to 128 characters of A-Za-z0-9._-, not '" + group + "'");
    }
    if (AopUtils.isCglibProxy(bean) && Modifier.isFinal(method.getModifiers())) {
      throw refused(
          method, "it is final, so it would run on its bean's proxy, whose fields are null");
    }
    if ((has(method, Async.class)
            && (beans.containsBean(TaskManagementConfigUtils.ASYNC_ANNOTATION_PROCESSOR_BEAN_NAME)
                || beans.containsBean(TaskManagementConfigUtils.ASYNC_EXECUTION_ASPECT_BEAN_NAME)))
        || isDeferred(bean, method)) {
      throw refused(
          method,
          "with @Async, events would be acknowledged before they are handled. Set varve.groups.NAME.concurrency instead");
    }
    if (has(method, Cacheable.class)) {
      throw refused(method, "with @Cacheable, events would be acknowledged without being handled");
    }
    Method invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
    ReflectionUtils.makeAccessible(invocable);
    return new HandlerMethod(group, bean, invocable);
  }

  private static boolean has(Method method, Class<? extends Annotation> annotation) {
    return AnnotatedElementUtils.hasAnnotation(method, annotation)
        || AnnotatedElementUtils.hasAnnotation(method.getDeclaringClass(), annotation);
  }

  /** Also finds a custom annotation in place of {@code Async}, and one on a subclass. */
  private static boolean isDeferred(@Nullable Object bean, Method method) {
    return bean instanceof Advised proxy
        && (Stream.of(proxy.getAdvisors())
                .anyMatch(
                    advisor ->
                        advisor.getAdvice() instanceof AsyncExecutionInterceptor
                            && applies(advisor, method, AopUtils.getTargetClass(bean)))
            || isDeferred(AopProxyUtils.getSingletonTarget(bean), method));
  }

  private static boolean applies(Advisor advisor, Method method, Class<?> type) {
    return !(advisor instanceof PointcutAdvisor limited)
        || Pointcuts.matches(limited.getPointcut(), method, type);
  }

  private static IllegalStateException refused(Method method, String why) {
    return new IllegalStateException(method + " cannot be a @GroupHandler: " + why);
  }

  private static void check(Method method) {
    Class<?>[] takes = method.getParameterTypes();
    boolean fits =
        takes.length == 1
            || (takes.length == 2 && takes[0] != Delivered.class && takes[1] == Delivered.class);
    if (!fits || method.getReturnType() != void.class) {
      throw refused(
          method, "it must return void and take an event, an event and Delivered, or Delivered");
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
