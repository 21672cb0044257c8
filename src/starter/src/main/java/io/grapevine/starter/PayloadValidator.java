package io.grapevine.starter;

import jakarta.validation.ConstraintViolation;
import jakarta.validation.Validator;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.validation.annotation.Validated;

/**
 * Applies the application's Bean Validation to the payload of a handler, as Spring MVC does for the
 * body of a request. This class can be loaded only if the application has the Jakarta Validation
 * API.
 */
final class PayloadValidator {
  private static final int MAX_SHOWN = 10;

  private PayloadValidator() {}

  static boolean isAvailable(ListableBeanFactory beans) {
    return beans.getBeanNamesForType(Validator.class, true, false).length > 0;
  }

  /**
   * Checks the arguments of a call.
   *
   * @throws IllegalArgumentException if a constraint is violated, with the names of the fields
   */
  static void check(
      ListableBeanFactory beans, Object bean, Method method, @Nullable Object[] arguments) {
    Validator validator = beans.getBean(Validator.class);
    List<String> errors = new ArrayList<>();
    for (var violation : validator.forExecutables().validateParameters(bean, method, arguments)) {
      // The path begins with the names of the method and its parameter, which no client knows.
      errors.add(
          describe(
              violation,
              violation.getPropertyPath().toString().replaceFirst("^[^.]+\\.[^.\\[]+\\.?", "")));
    }
    Parameter[] parameters = method.getParameters();
    for (int i = 0; i < parameters.length; i++) {
      Validated validated =
          AnnotatedElementUtils.findMergedAnnotation(parameters[i], Validated.class);
      if (validated != null && arguments[i] != null) {
        validator
            .validate(arguments[i], validated.value())
            .forEach(it -> errors.add(describe(it, it.getPropertyPath().toString())));
      }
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

  private static String describe(ConstraintViolation<?> violation, String path) {
    String field = path.replaceAll("\\.?<[\\w ]+>", "");
    return (field.isEmpty() ? "it" : field) + " " + violation.getMessage();
  }
}
