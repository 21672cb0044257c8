package io.grapevine.starter.settings;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.resources.NetworkRange;
import java.beans.PropertyEditorSupport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PlaceholdersResolver;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.convert.ConverterNotFoundException;
import org.springframework.core.convert.converter.ConverterRegistry;
import org.springframework.core.env.CommandLinePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.unit.DataSize;

/**
 * Binds and validates all settings before anything starts. Spring already reports values that it
 * cannot convert. This class also rejects what Spring would accept: an unknown name, a number
 * without a unit, text that YAML has changed, an unresolved variable, or a value out of range. It
 * never prints values, since a misplaced value may be a secret.
 */
public final class SettingsCheck implements BindHandler {

  private static final Logger LOG = LoggerFactory.getLogger(SettingsCheck.class);

  /** Top-level prefixes of Spring Boot's settings, which are not checked. */
  private static final Set<String> SPRING_PREFIXES =
      Set.of("debug", "info", "logging", "management", "server", "spring", "springdoc", "trace");

  /** These stop the start even from the environment, because ignoring one would widen access. */
  private static final List<String> REMOVED_ACCESS_LISTS =
      List.of(
          "grapevine.jobs.allowed-workers",
          "grapevine.network.access.allowed-networks",
          "grapevine.network.access.allowed-peers",
          "grapevine.network.access.denied-peers",
          "grapevine.worker.allowed-requesters");

  /**
   * Environment variables that cause no warning: those that the command line reads, and those that
   * the Helm chart sets for a worker pool although only the standalone service uses them.
   */
  private static final Set<String> IGNORED_VARIABLES =
      Set.of(
          "grapevine.invitation",
          "grapevine.url",
          "grapevine.python",
          "grapevine.node",
          "grapevine.key",
          "grapevine.access.keys.metrics.key",
          "grapevine.access.keys.metrics.right",
          "grapevine.llm.enabled",
          "grapevine.scraper.enabled");

  /** The setting names that the binder has looked up. */
  private final Set<ConfigurationPropertyName> known = new LinkedHashSet<>();

  /** The known settings that take text. */
  private final Set<ConfigurationPropertyName> texts = new HashSet<>();

  private final Set<String> mistakes = new LinkedHashSet<>();

  /**
   * Validates the settings of a standalone Grapevine process, and registers their converters in its
   * context.
   *
   * @param furtherRecords additional settings records that no auto-configuration declares
   * @param otherMistakes errors that the caller has found, to be reported in the same message
   */
  public void checkProcess(
      ConfigurableApplicationContext context,
      List<Class<?>> furtherRecords,
      List<String> otherMistakes) {
    ConfigurableEnvironment environment = context.getEnvironment();
    addConverters(environment.getConversionService());
    context.getBeanFactory().registerCustomEditor(Path.class, FilePathEditor.class);

    var sources = ConfigurationPropertySources.get(environment);
    var placeholders = new PropertySourcesPlaceholdersResolver(environment);
    Binder binder = new Binder(sources, placeholders, environment.getConversionService());
    Stream.concat(furtherRecords.stream(), AutoConfigurations.settings().stream())
        .forEach(type -> checkValues(type, binder));
    sources.forEach(source -> checkNames(source, placeholders, isOnlyForThisProcess(source)));
    mistakes.addAll(otherMistakes);
    reportMistakes();
  }

  /**
   * Binds and validates the settings of an embedded peer. Checks only names that start with {@code
   * grapevine}, and does not modify the environment.
   *
   * @return the settings records by type
   */
  public Map<Class<?>, Object> bindEmbedded(
      ConfigurableEnvironment environment, List<ConfigurationPropertySource> sources) {
    var converters = new ApplicationConversionService();
    addConverters(converters);
    var placeholders = new PropertySourcesPlaceholdersResolver(environment);
    Binder binder =
        new Binder(
            sources,
            placeholders,
            converters,
            editors -> editors.registerCustomEditor(Path.class, new FilePathEditor()));
    Map<Class<?>, Object> records = new HashMap<>();
    for (Class<?> type : AutoConfigurations.settings()) {
      records.put(type, checkValues(type, binder));
    }
    sources.forEach(source -> checkNames(source, placeholders, false));
    reportMistakes();
    return records;
  }

  private void reportMistakes() {
    if (!mistakes.isEmpty()) {
      throw new StartupException(String.join(System.lineSeparator(), mistakes));
    }
  }

  /** Binds and returns one settings record, collecting any errors. */
  private Object checkValues(Class<?> type, Binder binder) {
    String prefix = type.getAnnotation(ConfigurationProperties.class).value();
    Bindable<?> group =
        Bindable.of(type).withBindRestrictions(Bindable.BindRestriction.NO_DIRECT_PROPERTY);
    return binder.bindOrCreate(prefix, group, this);
  }

  private void checkBounds(ConfigurationPropertyName name, Bounds bounds, Object value) {
    record Amount(long number, String unit) {}
    Amount amount =
        switch (value) {
          case Duration time -> new Amount(MILLISECONDS.convert(time), "ms");
          case DataSize size -> new Amount(size.toBytes(), "B");
          default -> new Amount(((Number) value).longValue(), "");
        };
    if (amount.number() < bounds.min()) {
      mistakes.add("%s must be at least %s%s.".formatted(name, bounds.min(), amount.unit()));
    } else if (amount.number() > bounds.max()) {
      mistakes.add("%s must be at most %s%s.".formatted(name, bounds.max(), amount.unit()));
    }
  }

  @Override
  public <T> Bindable<T> onStart(
      ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
    if (context.getDepth() > 0) {
      known.add(name);
    }
    if (target.getType().toClass() == String.class) {
      texts.add(name);
    }
    return target;
  }

  @Override
  public Object onSuccess(
      ConfigurationPropertyName name, Bindable<?> target, BindContext context, Object result) {
    Bounds bounds = target.getAnnotation(Bounds.class);
    Matches form = target.getAnnotation(Matches.class);
    // Spring would silently read a bare number as milliseconds or bytes.
    if ((result instanceof Duration || result instanceof DataSize)
        && context
            .getBinder()
            .bind(name.toString(), String.class)
            .get()
            .matches(" *0*[1-9]\\d* *")) {
      mistakes.add(name + " needs a unit, as in 30s or 8MB.");
    } else if (bounds != null) {
      checkBounds(name, bounds, result);
    }
    if (form != null && !result.toString().matches(form.regexp())) {
      mistakes.add("%s %s.".formatted(name, form.message()));
    }
    // Spring leaves an unresolved ${VARIABLE} unchanged, so the placeholder could end up as an API
    // key.
    ConfigurationProperty given = context.getConfigurationProperty();
    if (given != null
        && result instanceof String text
        && text.equals(given.getValue())
        && text.matches("(?s).*\\$\\{[\\w.-]+}.*")) {
      mistakes.add(name + " refers to a variable that is not set.");
    }
    if (given != null && (result instanceof String || result instanceof Path)) {
      TypedText.findChange(given).ifPresent(mistakes::add);
    }
    if (ConfigurationPropertyName.of("grapevine.http.endpoints").isParentOf(name)
        && given != null
        && given.getName().equals(name)) {
      for (ConfigurationPropertySource source : context.getSources()) {
        if (source.containsDescendantOf(name) == ConfigurationPropertyState.PRESENT) {
          mistakes.add("%s has nested settings, so set its URL as %<s.url.".formatted(name));
        }
      }
    }
    return result;
  }

  @Override
  public @Nullable Object onFailure(
      ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
      throws Exception {
    if (!(error instanceof ConverterNotFoundException)) {
      throw error;
    }
    mistakes.add("%s is a map. Set each entry separately, as %<s.NAME=VALUE.".formatted(name));
    return null;
  }

  /**
   * Whether the source is the command line or a configuration file. Unlike the environment, these
   * contain no settings for other programs.
   */
  private static boolean isOnlyForThisProcess(ConfigurationPropertySource source) {
    return source.getUnderlyingSource() instanceof CommandLinePropertySource
        || source.getUnderlyingSource() instanceof OriginTrackedMapPropertySource;
  }

  /**
   * @param everyName true to check all names except Spring Boot's, false to check only those under
   *     {@code grapevine}
   */
  private void checkNames(
      ConfigurationPropertySource source, PlaceholdersResolver placeholders, boolean everyName) {
    if (!(source instanceof IterableConfigurationPropertySource names)) {
      return;
    }
    for (ConfigurationPropertyName name : names.filter(one -> !one.isEmpty())) {
      String first = name.getElement(0, ConfigurationPropertyName.Form.UNIFORM);
      boolean isChecked = everyName ? !SPRING_PREFIXES.contains(first) : first.equals("grapevine");
      if (!isChecked || known.contains(name) || isListEntry(name)) {
        continue;
      }
      String list = removedAccessList(name).orElse(null);
      if (list != null) {
        ConfigurationProperty given = source.getConfigurationProperty(name);
        if (given == null || !"".equals(placeholders.resolvePlaceholders(given.getValue()))) {
          mistakes.add(
              list
                  + " has been removed. Invitations decide who takes part: see"
                  + " docs/guides/members.md.");
        }
      } else if (new UnboundElementsSourceFilter().apply(source)) {
        mistakes.add(describeUnknown(name));
      } else if (!IGNORED_VARIABLES.contains(name.toString())
          && known.stream().noneMatch(one -> letters(one).equals(letters(name)))) {
        // Only a warning, because clients and Kubernetes also set variables named GRAPEVINE_*.
        LOG.warn("{} in the environment is not a setting and is ignored", name);
      }
    }
  }

  private static Optional<String> removedAccessList(ConfigurationPropertyName name) {
    return REMOVED_ACCESS_LISTS.stream()
        .filter(it -> letters(name).startsWith(letters(ConfigurationPropertyName.of(it))))
        .findFirst();
  }

  private boolean isListEntry(ConfigurationPropertyName name) {
    return name.isNumericIndex(name.getNumberOfElements() - 1) && known.contains(name.getParent());
  }

  /**
   * Drops separators, since an underscore in an environment variable may mean a dot or a hyphen.
   */
  static String letters(ConfigurationPropertyName name) {
    return name.toString().replaceAll("[.-]", "");
  }

  private String describeUnknown(ConfigurationPropertyName name) {
    return texts.stream()
        .filter(text -> text.isAncestorOf(name))
        .findAny()
        .map("%s takes text. Put its value in quotes, or in a block after |."::formatted)
        .orElseGet(() -> "There is no setting %s. %s".formatted(name, advice(name)));
  }

  private String advice(ConfigurationPropertyName unknown) {
    List<String> siblings =
        known.stream()
            .filter(name -> unknown.getParent().isParentOf(name) && !isListEntry(name))
            .map(name -> name.getLastElement(ConfigurationPropertyName.Form.DASHED))
            .toList();
    return siblings.isEmpty()
        ? "See docs/reference/settings.md."
        : "The settings under %s are %s."
            .formatted(unknown.getParent(), String.join(", ", siblings));
  }

  /** Registers the converters for the types used in Grapevine's settings. */
  public static void addConverters(ConverterRegistry registry) {
    registry.addConverter(new DurationSetting());
    addConverter(registry, Multiaddr.class, Multiaddr::parse);
    addConverter(registry, NetworkRange.class, NetworkRange::parse);
  }

  private static <T> void addConverter(
      ConverterRegistry registry, Class<T> type, Parser<T> parser) {
    registry.addConverter(
        String.class,
        type,
        text -> {
          try {
            return parser.parse(text.strip());
          } catch (IOException malformed) {
            throw new IllegalArgumentException(malformed.getMessage(), malformed);
          }
        });
  }

  private interface Parser<T> {
    T parse(String text) throws IOException;
  }

  /**
   * Parses a plain file path. Spring's PathEditor tries a servlet resource first, which fails on
   * "../".
   */
  private static final class FilePathEditor extends PropertyEditorSupport {
    @Override
    public void setAsText(String text) {
      setValue(text.isBlank() ? null : Path.of(text));
    }
  }
}
