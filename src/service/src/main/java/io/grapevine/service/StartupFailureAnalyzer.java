package io.grapevine.service;

import io.grapevine.files.UnsafeFileException;
import io.grapevine.libp2p.identity.KeyFileException;
import io.grapevine.starter.settings.StartupException;
import io.grapevine.storage.sql.StoreException;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanInstantiationException;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.boot.json.JsonParseException;
import org.springframework.boot.web.server.PortInUseException;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.convert.ConversionFailedException;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;

/** Replaces the stack trace of a failed start with a message that tells the operator what to do. */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class StartupFailureAnalyzer implements FailureAnalyzer {
  @Override
  public @Nullable FailureAnalysis analyze(Throwable failure) {
    if (NestedExceptionUtils.getMostSpecificCause(failure) instanceof UnsafeFileException unsafe) {
      return new FailureAnalysis(unsafe.getMessage(), null, unsafe);
    }
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      String sentence =
          switch (cause) {
            case StartupException _, KeyFileException _, StoreException _, UncheckedIOException _ ->
                cause.getMessage();
            case PortInUseException taken ->
                "HTTP port %s is in use. Stop the process that uses it, or choose another port, such as --server.port=%s."
                    .formatted(taken.getPort(), taken.getPort() + 1);
            case BindException setting -> wrongValue(setting);
            case java.net.BindException address ->
                "The service cannot listen at server.address: %s. Set an address of this machine, or 0.0.0.0 for all."
                    .formatted(address.getMessage());
            // The exception's message quotes the line, which may contain a secret.
            case MarkedYAMLException syntax ->
                "A configuration file is not valid YAML in line %s: %s"
                    .formatted(syntax.getProblemMark().getLine() + 1, syntax.getProblem());
            case YAMLException broken ->
                broken.getCause() instanceof CharacterCodingException
                    ? "A configuration file is not UTF-8. Save it with that encoding."
                    : "A configuration file is not valid YAML: " + broken.getMessage();
            case JsonParseException _ -> "SPRING_APPLICATION_JSON is not a JSON object.";
            default -> null;
          };
      if (sentence != null) {
        return new FailureAnalysis(sentence, null, cause);
      }
    }
    return null;
  }

  /**
   * Describes a value that cannot be converted, without the Java types in Spring's message. The
   * value is safe to print: secrets are strings, whose conversion never fails.
   */
  private static @Nullable String wrongValue(BindException failure) {
    Throwable root = NestedExceptionUtils.getMostSpecificCause(failure);
    if (!(failure.getCause() instanceof ConversionFailedException conversion)) {
      return failure.getCause() instanceof BeanInstantiationException ? root.getMessage() : null;
    }
    Class<?> type = conversion.getTargetType().getType();
    String reason =
        root instanceof NumberFormatException ? "it is not a whole number" : root.getMessage();
    return "%s cannot be '%s': %s."
        .formatted(
            failure.getName(),
            conversion.getValue(),
            type.isEnum() ? "choose from " + List.of(type.getEnumConstants()) : reason);
  }
}
