package io.varve.spring;

import java.lang.annotation.Annotation;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Set;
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
import org.springframework.util.ReflectionUtils;

/** A method that the starter calls through its bean's proxy, so that Spring's advice applies. */
record BeanMethod(Object bean, Method method) {

  /**
   * Prepares the calls.
   *
   * @param asyncRemedy what to use instead of {@code Async}
   * @throws IllegalStateException if a call could return before the method has done its work
   */
  static BeanMethod of(
      Object bean,
      Method method,
      Class<? extends Annotation> role,
      String asyncRemedy,
      BeanFactory beans) {
    if (AopUtils.isCglibProxy(bean) && Modifier.isFinal(method.getModifiers())) {
      throw refused(
          method, role, "it is final, so it would run on its bean's proxy, whose fields are null");
    }
    if ((has(method, Async.class)
            && (beans.containsBean(TaskManagementConfigUtils.ASYNC_ANNOTATION_PROCESSOR_BEAN_NAME)
                || beans.containsBean(TaskManagementConfigUtils.ASYNC_EXECUTION_ASPECT_BEAN_NAME)))
        || isDeferred(bean, method)) {
      throw refused(
          method,
          role,
          "with @Async, events would be acknowledged before they are handled. " + asyncRemedy);
    }
    if (has(method, Cacheable.class)) {
      throw refused(
          method, role, "with @Cacheable, events would be acknowledged without being handled");
    }
    Method invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
    ReflectionUtils.makeAccessible(invocable);
    return new BeanMethod(bean, invocable);
  }

  /** Returns the methods of a class that have an annotation. */
  static Set<Method> annotated(Class<?> type, Class<? extends Annotation> role) {
    ReflectionUtils.MethodFilter hasRole =
        method -> AnnotatedElementUtils.hasAnnotation(method, role);
    return AnnotationUtils.isCandidateClass(type, role)
        ? MethodIntrospector.selectMethods(type, hasRole)
        : Set.of();
  }

  private static boolean has(Method method, Class<? extends Annotation> annotation) {
    return AnnotatedElementUtils.hasAnnotation(method, annotation)
        || AnnotatedElementUtils.hasAnnotation(method.getDeclaringClass(), annotation);
  }

  /** Also finds a custom annotation in place of {@code Async}, and one on a subclass. */
  private static boolean isDeferred(@Nullable Object bean, Method method) {
    return bean instanceof Advised proxy
        && (Stream.of(proxy.getAdvisors())
                .anyMatch(advisor ->
                    advisor.getAdvice() instanceof AsyncExecutionInterceptor
                        && applies(advisor, method, AopUtils.getTargetClass(bean)))
            || isDeferred(AopProxyUtils.getSingletonTarget(bean), method));
  }

  private static boolean applies(Advisor advisor, Method method, Class<?> type) {
    return !(advisor instanceof PointcutAdvisor limited)
        || Pointcuts.matches(limited.getPointcut(), method, type);
  }

  static IllegalStateException refused(
      Method method, Class<? extends Annotation> role, String why) {
    return new IllegalStateException(method + " cannot be a @" + role.getSimpleName() + ": " + why);
  }

  Class<?> firstParameter() {
    return method.getParameterTypes()[0];
  }

  /** Passes as many of the arguments as the method takes, and rethrows its exception. */
  void call(Object... arguments) throws Exception {
    try {
      method.invoke(bean, Arrays.copyOf(arguments, method.getParameterCount()));
    } catch (InvocationTargetException thrown) {
      ReflectionUtils.rethrowException(thrown.getCause());
    }
  }
}
