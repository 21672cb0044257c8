package io.grapevine.config;

import io.grapevine.job.WorkType;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.NetworkRange;
import io.grapevine.work.web.AllowedTarget;
import jakarta.validation.ConstraintViolation;
import jakarta.validation.Validation;
import jakarta.validation.Validator;
import jakarta.validation.constraints.AssertTrue;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.Positive;
import jakarta.validation.constraints.PositiveOrZero;
import jakarta.validation.valueextraction.ExtractedValue;
import jakarta.validation.valueextraction.UnwrapByDefault;
import jakarta.validation.valueextraction.ValueExtractor;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.hibernate.validator.constraints.time.DurationMin;
import org.hibernate.validator.messageinterpolation.ParameterMessageInterpolator;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.ResolvableType;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.core.convert.ConverterNotFoundException;
import org.springframework.core.convert.converter.ConverterRegistry;
import org.springframework.core.env.CommandLinePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.unit.DataSize;

/**
 * Checks all settings before the peer starts, and reports all mistakes at once, each in one
 * sentence. Spring alone would ignore unknown names, read a time without a unit as milliseconds,
 * and stop at the first wrong value.
 */
final class SettingsCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {
  private static final String TOKENS = "spring.security.oauth2.resourceserver.jwt.";
  private static final int PORT_MAX = 65_535;
  private static final String NON_OPTIONS =
      CommandLinePropertySource.DEFAULT_NON_OPTION_ARGS_PROPERTY_NAME;

  @Override
  public void initialize(ConfigurableApplicationContext context) {
    ConfigurableEnvironment environment = context.getEnvironment();
    addConverters(environment.getConversionService());
    Validator validator =
        Validation.byDefaultProvider()
            .configure()
            .ignoreXmlConfiguration()
            // The default one would load the Expression Language.
            .messageInterpolator(new ParameterMessageInterpolator())
            .addValueExtractor(new ByteCount())
            .buildValidatorFactory()
            .getValidator();
    // Spring MVC uses a bean of this type, and would make a second validator at each start.
    context.getBeanFactory().registerSingleton("settingsValidator", validator);

    List<String> mistakes = new ArrayList<>();
    checkOthers(environment, mistakes);
    SettingNames names = new SettingNames();
    mistakes.addAll(names.mistakes(environment));
    Values values = new Values(environment, validator, mistakes);
    names.records().forEach(values::check);
    if (!mistakes.isEmpty()) {
      throw new StartupException(
          mistakes.stream().distinct().collect(Collectors.joining(System.lineSeparator())));
    }
  }

  private static void checkOthers(ConfigurableEnvironment environment, List<String> mistakes) {
    String stray = environment.getProperty(NON_OPTIONS, "");
    if (!stray.isBlank()) {
      mistakes.add(
          "The argument %s is no setting; settings begin with two dashes, as --grapevine.name=gpu-box."
              .formatted(stray));
    }
    String port = environment.getProperty("server.port", "");
    if (port.matches("[0-9]{5,9}") && Integer.parseInt(port) > PORT_MAX) {
      mistakes.add("server.port is '%s'; it has to be at most %d.".formatted(port, PORT_MAX));
    }
    boolean hasIssuer =
        environment.containsProperty(TOKENS + "issuer-uri")
            || environment.containsProperty(TOKENS + "jwk-set-uri");
    // Without an audience the peer would accept tokens that are meant for another service.
    if (hasIssuer
        && !Binder.get(environment).bind(TOKENS + "audiences", String[].class).isBound()) {
      mistakes.add(
          "%sissuer-uri is set without %<saudiences; set the audience that the issuer writes into tokens for this peer."
              .formatted(TOKENS));
    }
  }

  /** Spring uses the same converters when it binds the records. */
  private static void addConverters(ConverterRegistry registry) {
    addConverter(registry, Multiaddr.class, Multiaddr::parse);
    addConverter(registry, PeerId.class, PeerId::parse);
    addConverter(registry, NetworkRange.class, NetworkRange::parse);
    addConverter(registry, AllowedTarget.class, AllowedTarget::parse);
  }

  private static <T> void addConverter(
      ConverterRegistry registry, Class<T> type, Parser<T> parser) {
    registry.addConverter(
        String.class,
        type,
        text -> {
          try {
            return parser.parse(text.strip());
          } catch (MalformedException malformed) {
            throw new IllegalArgumentException(malformed.getMessage(), malformed);
          }
        });
  }

  private interface Parser<T> {
    T parse(String text) throws MalformedException;
  }

  /** Lets constraints for numbers check a size in bytes. */
  @UnwrapByDefault
  private static final class ByteCount
      implements ValueExtractor<@ExtractedValue(type = Long.class) DataSize> {
    @Override
    public void extractValues(DataSize size, ValueReceiver receiver) {
      receiver.value(null, size.toBytes());
    }
  }

  /** Binds and validates the records. A mistake does not end the check. */
  private static final class Values extends AbstractBindHandler {
    /** A number without a unit; 0 needs none. */
    private static final Pattern NUMBER = Pattern.compile("\\s*[+-]?0*[1-9]\\d*\\s*");

    /** A variable or another setting, in a value. */
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([A-Za-z0-9_.-]+)}");

    /** Another setting of the record, in a message. */
    private static final Pattern REFERENCE = Pattern.compile("\\{([a-z-]+)}");

    private static final Map<Class<?>, String> EXPECTED =
        Map.ofEntries(
            Map.entry(int.class, "a whole number"),
            Map.entry(long.class, "a whole number"),
            Map.entry(boolean.class, "true or false"),
            Map.entry(Duration.class, "a time with its unit, such as 500ms, 3s, 5m, 1h or 30d"),
            Map.entry(DataSize.class, "a size with its unit, such as 256KB, 8MB or 1GB"),
            Map.entry(Multiaddr.class, "a multiaddr such as /ip4/10.0.0.5/tcp/4001"),
            Map.entry(PeerId.class, "a peer id"),
            Map.entry(NetworkRange.class, "a network such as 10.0.0.0/8"),
            Map.entry(
                AllowedTarget.class, "a network such as 10.0.0.0/8, or with a port 10.0.0.5/32:80"),
            Map.entry(WorkType.class, "1 to 64 lower-case letters, digits, dots and hyphens"));

    private final Binder binder;
    private final Validator validator;
    private final List<String> mistakes;

    Values(ConfigurableEnvironment environment, Validator validator, List<String> mistakes) {
      this.binder =
          new Binder(
              ConfigurationPropertySources.get(environment),
              new PropertySourcesPlaceholdersResolver(environment),
              environment.getConversionService());
      this.validator = validator;
      this.mistakes = mistakes;
    }

    void check(String prefix, Class<?> settings) {
      binder
          .bind(prefix, Bindable.of(settings), this)
          .ifBound(
              bound ->
                  validator
                      .validate(bound)
                      .forEach(violation -> mistakes.add(sentence(prefix + ".", violation))));
    }

    private String sentence(String prefix, ConstraintViolation<?> violation) {
      String template = violation.getMessageTemplate();
      String requirement =
          switch (violation.getConstraintDescriptor().getAnnotation()) {
            case AssertTrue _ -> "";
            case Min min -> "at least " + min.value();
            case Max max -> "at most " + max.value();
            case Positive _ -> "more than 0";
            case PositiveOrZero _ -> "at least 0";
            case DurationMin min ->
                "at least "
                    + DurationStyle.SIMPLE.print(
                        Duration.ofSeconds(min.seconds()).plusMillis(min.millis()),
                        ChronoUnit.MILLIS);
            default -> template;
          };
      if (requirement.isEmpty()) {
        return REFERENCE
                .matcher(template)
                .replaceAll(found -> Matcher.quoteReplacement(withValue(prefix + found.group(1))))
            + ".";
      }
      String name =
          prefix + DataObjectPropertyName.toDashedForm(violation.getPropertyPath().toString());
      return "%s is '%s'; it has to be %s.".formatted(name, text(name), requirement);
    }

    private String withValue(String name) {
      String value = text(name);
      return value.isEmpty() ? name : "%s (%s)".formatted(name, value);
    }

    /** The value as text, with placeholders resolved; empty if the setting has its default. */
    private String text(String name) {
      return binder.bind(name, String.class).orElse("");
    }

    @Override
    public Object onSuccess(
        ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
      ConfigurationProperty property = context.getConfigurationProperty();
      if (property == null || !property.getName().equals(name)) {
        return result;
      }
      if ((result instanceof Duration || result instanceof DataSize)
          && NUMBER.matcher(text(name.toString())).matches()) {
        mistakes.add(wrong(property, target, property.getValue(), ""));
      }
      // Spring would use the name of the missing variable as the value, also for a key.
      if (result instanceof String text && text.equals(property.getValue())) {
        PLACEHOLDER
            .matcher(text)
            .results()
            .map(
                missing ->
                    "%s refers to %s, which is not set."
                        .formatted(property.getName(), missing.group(1)))
            .forEach(mistakes::add);
      }
      if (result instanceof HttpProperties.Endpoint && hasDescendants(name, context)) {
        mistakes.add(
            "%s is a URL and has further settings, which would be ignored. Set the URL as %s.url."
                .formatted(name, name));
      }
      return result;
    }

    private static boolean hasDescendants(ConfigurationPropertyName name, BindContext context) {
      for (var source : context.getSources()) {
        if (source.containsDescendantOf(name) == ConfigurationPropertyState.PRESENT) {
          return true;
        }
      }
      return false;
    }

    /** Leaves the setting at its default, so that the others are checked too. */
    @Override
    public @Nullable Object onFailure(
        ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
        throws Exception {
      Object value = null;
      String reason = "";
      for (Throwable cause = error; cause != null; cause = cause.getCause()) {
        String message = String.valueOf(cause.getMessage());
        if (cause instanceof IllegalArgumentException && message.startsWith("grapevine.")) {
          // From the constructor of a record.
          mistakes.add(message + ".");
          return null;
        }
        if (cause instanceof ConverterNotFoundException) {
          // Without the value, which may be a key of grapevine.access.keys.
          mistakes.add(
              "%s has named values. Set each by itself, as %s.NAME=VALUE.".formatted(name, name));
          return null;
        }
        if (cause instanceof ConversionFailedException failed) {
          value = failed.getValue();
        } else if (cause instanceof MalformedException) {
          reason = ": " + message;
        }
      }
      ConfigurationProperty property = context.getConfigurationProperty();
      if (property == null || !property.getName().equals(name)) {
        return super.onFailure(name, target, context, error);
      }
      mistakes.add(wrong(property, target, value == null ? property.getValue() : value, reason));
      return null;
    }

    private static String wrong(
        ConfigurationProperty property, Bindable<?> target, @Nullable Object value, String reason) {
      ResolvableType whole = target.getType();
      ResolvableType entry = whole.asCollection().getGeneric();
      Class<?> type = (entry.resolve() == null ? whole : entry).resolve(Object.class);
      return "%s is '%s'; it has to be %s%s."
          .formatted(property.getName(), value, expected(type), reason);
    }

    private static String expected(Class<?> type) {
      return type.isEnum()
          ? Arrays.stream(type.getEnumConstants())
              .map(constant -> constant.toString().toLowerCase(Locale.ROOT).replace('_', '-'))
              .collect(Collectors.joining(", ", "one of ", ""))
          : EXPECTED.getOrDefault(type, "a " + type.getSimpleName());
    }
  }
}
