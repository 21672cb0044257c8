package io.grapevine.starter.payloads;

import jakarta.validation.Constraint;
import jakarta.validation.ConstraintViolation;
import jakarta.validation.Valid;
import jakarta.validation.ValidationException;
import jakarta.validation.Validator;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.validation.annotation.Validated;
import tools.jackson.databind.JavaType;

/**
 * Applies the application's Bean Validation to a handler's payload, as Spring MVC does for a
 * request body. This class can be loaded only if the application has the Jakarta Validation API.
 */
public final class PayloadValidator {
  private static final Logger LOG = LoggerFactory.getLogger(PayloadValidator.class);
  private static final int MAX_SHOWN = 10;

  private final Validator validator;
  private final Method method;

  /** The groups for the payload's own constraints; null without @Valid and @Validated. */
  private final Class<?> @Nullable [] groups;

  /**
   * Whether to use method validation. It fails for some beans that implement interfaces, so it is
   * used only if needed.
   */
  private final boolean validatesMethod;

  /** The groups for method validation, which come from the method's own @Validated. */
  private final Class<?>[] methodGroups;

  private PayloadValidator(
      Validator validator, Method method, Class<?> @Nullable [] groups, boolean validatesMethod) {
    this.validator = validator;
    this.method = method;
    this.groups = groups;
    this.validatesMethod = validatesMethod;
    Validated validated = AnnotationUtils.findAnnotation(method, Validated.class);
    this.methodGroups = validated == null ? new Class<?>[0] : validated.value();
  }

  /**
   * Returns null if nothing marks the payload for validation, or the application has no validator.
   *
   * @param annotations the annotations on the payload parameter
   * @throws IllegalArgumentException if validation would fail for every job
   */
  public static @Nullable PayloadValidator of(
      BeanFactory beans,
      Class<?> beanType,
      Method method,
      JavaType payload,
      Annotation[] annotations) {
    MergedAnnotations own = MergedAnnotations.from(annotations);
    MergedAnnotations ofElements =
        MergedAnnotations.from(
            Stream.of(method.getAnnotatedParameterTypes())
                .flatMap(PayloadValidator::ofElements)
                .toArray(Annotation[]::new));
    Class<?>[] groups =
        own.isPresent(Validated.class)
            ? own.get(Validated.class).getClassArray("value")
            : own.isPresent(Valid.class) ? new Class<?>[0] : null;
    boolean validatesMethod =
        own.isPresent(Constraint.class)
            || ofElements.isPresent(Constraint.class)
            || ofElements.isPresent(Valid.class)
            || (own.isPresent(Valid.class) && payload.hasContentType());
    if (groups == null && !validatesMethod) {
      return null;
    }
    try {
      Validator validator = beans.getBeanProvider(Validator.class).getIfAvailable();
      if (validator == null) {
        LOG.warn(
            "The payload of {}.{} is not validated, because the application has no validator. Add"
                + " the dependency org.springframework.boot:spring-boot-starter-validation.",
            beanType.getName(),
            method.getName());
        return null;
      }
      var _ = validator.getConstraintsForClass(validatesMethod ? beanType : payload.getRawClass());
      return new PayloadValidator(validator, method, groups, validatesMethod);
    } catch (NoUniqueBeanDefinitionException unclear) {
      throw new IllegalArgumentException(
          "the application has several validators. Mark one as @Primary", unclear);
    } catch (ValidationException wrong) {
      throw new IllegalArgumentException(
          "its constraints are invalid: " + wrong.getMessage(), wrong);
    }
  }

  private static Stream<Annotation> ofElements(AnnotatedType type) {
    return type instanceof AnnotatedParameterizedType generic
        ? Stream.of(generic.getAnnotatedActualTypeArguments())
            .flatMap(it -> Stream.concat(Stream.of(it.getAnnotations()), ofElements(it)))
        : Stream.empty();
  }

  /**
   * Validates a payload, which is one of the given arguments.
   *
   * @throws IllegalArgumentException if a constraint is violated; the message names the fields
   */
  public void check(@Nullable Object payload, Object bean, @Nullable Object[] arguments) {
    List<String> errors = new ArrayList<>();
    if (groups != null && payload == null) {
      errors.add("it must not be null");
    } else if (groups != null) {
      validator.validate(payload, groups).forEach(it -> errors.add(describe(it, "")));
    }
    if (validatesMethod) {
      Object target = AopProxyUtils.getSingletonTarget(bean);
      validator
          .forExecutables()
          .validateParameters(target == null ? bean : target, method, arguments, methodGroups)
          // Strip the method and parameter names from the path, since they mean nothing to clients.
          .forEach(it -> errors.add(describe(it, "^[^.]+\\.[^.\\[]+\\.?")));
    }
    if (!errors.isEmpty()) {
      throw new IllegalArgumentException(
          errors.stream()
              .sorted()
              .distinct()
              .limit(MAX_SHOWN)
              .collect(Collectors.joining("; ", "The payload is invalid: ", "")));
    }
  }

  private static String describe(ConstraintViolation<?> violation, String hiddenPrefix) {
    String field =
        violation
            .getPropertyPath()
            .toString()
            .replaceFirst(hiddenPrefix, "")
            .replaceAll("\\.?<[\\w ]+>", "");
    return (field.isEmpty() ? "it" : field) + " " + violation.getMessage();
  }
}
