package io.grapevine.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grapevine.starter.settings.SettingsCheck;
import io.grapevine.starter.settings.StartupException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.boot.env.PropertiesPropertySourceLoader;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.SimpleCommandLinePropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.FileSystemResource;

public class SettingsCheckTest {

  /** An environment with these settings alone. */
  public static StandardEnvironment environment(
      Map<String, Object> variables, Map<String, Object> properties) {
    StandardEnvironment environment = new StandardEnvironment();
    MutablePropertySources sources = environment.getPropertySources();
    sources.stream().toList().forEach(source -> sources.remove(source.getName()));
    sources.addLast(
        new SystemEnvironmentPropertySource(
            StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, variables));
    sources.addLast(new OriginTrackedMapPropertySource("settings", properties));
    return environment;
  }

  public static void check(StandardEnvironment environment) {
    try (GenericApplicationContext context = new GenericApplicationContext()) {
      context.setEnvironment(environment);
      new ServiceSettingsCheck().initialize(context);
    }
  }

  /** The mistakes in properties such as {@code grapevine.name=gpu-box}; empty if there are none. */
  private static String mistakes(String... properties) {
    return mistakes(
        environment(
            Map.of(),
            Arrays.stream(properties)
                .map(property -> property.split("=", 2))
                .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1]))));
  }

  private static String mistakes(StandardEnvironment environment) {
    try {
      check(environment);
      return "";
    } catch (StartupException | BindException failure) {
      return Objects.requireNonNull(new StartupFailureAnalyzer().analyze(failure)).getDescription();
    }
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '`',
      value = {
        "16:9, in quotes",
        "off, in quotes",
        "1.10, in quotes",
        "'${GAIN:-6}', to the shell",
        "'\\${GAIN:-6}',",
        "null, in quotes",
        "-9,",
        "'16:9',",
        "'',"
      })
  void argumentOfACommandIsRefusedIfItWouldNotArriveAsItIsWritten(
      String argument, @Nullable String advice) throws IOException {
    String yaml =
        "grapevine.process.commands.convert:\n  arguments: [ffmpeg, %s]".formatted(argument);

    assertThat(mistakesOfYaml(yaml)).matches(advice == null ? "" : ".*" + advice + "[.,].*");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " #ff0000"})
  void argumentThatYamlReadsAsNothingIsRefused(String typed) throws IOException {
    String yaml =
        "grapevine.process.commands.convert.arguments:\n  - ffmpeg\n  -%s\n  - a\n"
            .formatted(typed);

    assertThat(mistakesOfYaml(yaml)).contains("arguments[1]", "in quotes");
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '`',
      value = {
        "worker.attributes.python, 3.10, true",
        "worker.attributes.country, NO, true",
        "worker.attributes.rack, 010, true",
        "access.keys.ada.key, 1_000_000_000_000_000_000, true",
        "worker.attributes.owner, null, true",
        "worker.attributes.home, ~, true",
        "name, 0x1F, true",
        "name, {a: 1}, true",
        "worker.attributes.python, '3.10', false",
        "worker.attributes.python, 3.14, false",
        "worker.attributes.gpu, true, false",
        "network.mdns, no, false",
        "jobs.drain-limit, 1m30s, false"
      })
  void textIsRefusedOnlyIfYamlWouldChangeIt(String setting, String value, boolean isRefused)
      throws IOException {
    String right = setting.startsWith("access") ? "\ngrapevine.access.keys.ada.right: read" : "";

    assertThat(mistakesOfYaml("grapevine.%s: %s%s".formatted(setting, value, right)))
        .matches(isRefused ? "grapevine." + setting + " takes text.* in quotes.*" : "");
  }

  @ParameterizedTest
  @CsvSource({"UTF-8, true", "ISO-8859-1, false"})
  void propertiesFileIsRefusedIfSpringWouldGarbleIt(
      Charset saved, boolean isRefused, @TempDir Path folder) throws IOException {
    Path file =
        Files.writeString(
            folder.resolve("a.properties"), "grapevine.worker.attributes.city=Köln", saved);
    StandardEnvironment environment = environment(Map.of(), Map.of());
    new PropertiesPropertySourceLoader()
        .load("file", new FileSystemResource(file))
        .forEach(environment.getPropertySources()::addFirst);

    assertThat(mistakes(environment)).matches(isRefused ? ".*city is saved as UTF-8.*" : "");
  }

  @ParameterizedTest
  @CsvSource({"NO, true", "3.10, true", "3, false", "rack, false"})
  void keyIsRefusedOnlyIfYamlWouldChangeIt(String key, boolean isRefused) throws IOException {
    assertThat(mistakesOfYaml("grapevine.worker.attributes: {%s: x}".formatted(key)))
        .matches(isRefused ? "YAML has changed the key " + key + " .*" : "");
  }

  @Test
  void yamlThatIsNotUtf8GetsOneSentence() {
    Throwable failure =
        catchThrowable(
            () ->
                new YamlPropertySourceLoader()
                    .load(
                        "file",
                        new ByteArrayResource(new byte[] {'a', ':', ' ', (byte) 0xEB, '\n'})));

    assertThat(
            Objects.requireNonNull(new StartupFailureAnalyzer().analyze(failure)).getDescription())
        .isEqualTo("A configuration file is not UTF-8. Save it with that encoding.");
  }

  private static String mistakesOfYaml(String yaml) throws IOException {
    StandardEnvironment environment = environment(Map.of(), Map.of());
    new YamlPropertySourceLoader()
        .load("file", new ByteArrayResource(yaml.getBytes(UTF_8)))
        .forEach(environment.getPropertySources()::addFirst);
    return mistakes(environment);
  }

  private static String mistakesOfVariable(String name) {
    return mistakes(environment(Map.of(name, "1"), Map.of()));
  }

  @ParameterizedTest
  @CsvSource({
    "grapevine.worker.processor, under grapevine.worker are processors",
    "grapevine.nmae, under grapevine are name",
    "grapevine.worker, under grapevine are name",
    "grapevine.storage.pasword, password",
    "grapevine.http.endpoints.resize.timout, are url",
    "grapevine.worker.processors.max, settings.md",
    "grapevine.job.max-attempts, settings.md",
    "grapevin.worker.processors, settings.md",
    "grapevine.network.listen.port, settings.md",
    "grapevine.jobs.waiting.max, settings.md",
  })
  void unknownPropertyIsRefusedWithoutItsValue(String given, String advice) {
    assertThat(mistakes(given + "=secret"))
        .contains("There is no setting " + given, advice)
        .doesNotContain("secret");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "grapevine.worker.processors=1",
        "grapevine.jobs.maxWaiting=1",
        "grapevine.jobs.max_waiting=1",
        "grapevine.roles[0]=worker",
        "grapevine.worker.attributes.region=eu",
        "grapevine.worker.attributes[a.b]=1",
        "grapevine.http.endpoints.word-count.url=http://a/",
        "grapevine.access.keys.nas.key=0123456789abcdef",
        "grapevine.network.key-file=",
        "spring.application.name=1",
      })
  void knownPropertyIsAccepted(String given) {
    assertThat(mistakes(given)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GRAPEVINE",
        "GRAPEVINE_URL",
        "GRAPEVINE_ACCESS_KEY",
        "GRAPEVINE_STORAGE",
        "GRAPEVINE_PORT_8080_TCP_ADDR",
        "GRAPEVINE_WORKER_SERVICE_HOST"
      })
  void variableOfAnotherProgramDoesNotStopThePeer(String given) {
    assertThat(mistakesOfVariable(given)).isEmpty();
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void misspeltVariableIsLogged(CapturedOutput log) {
    check(
        environment(
            Map.of("GRAPEVINE_JOBS_QUEU", "1", "GRAPEVINE_JOBS_MAX_WAITING", "1"), Map.of()));
    assertThat(log)
        .contains("grapevine.jobs.queu in the environment")
        .doesNotContain("jobs.waiting.max");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "jobs.drain-limit | 3 | needs a unit",
        "jobs.drain-limit | ${HOLD:3} | needs a unit",
        "jobs.drain-limit | soon | not a valid duration",
        "worker.max-payload-size | 8 | needs a unit",
        "name | ${MACHINE} | refers to a variable that is not set",
        "worker.attributes | region=eu | grapevine.worker.attributes.NAME=VALUE",
        "worker.processors | many | not a whole number",
        "worker.processors | -1 | must be at least 0",
        "worker.work-types | echo,Re_Size | Re_Size",
        "roles | boss | REQUESTER",
        "roles | '' | must be requester, worker, or both",
        "http.endpoints.resize.concurrency | many | not a whole number",
        "network.listen | /ip4/10.0.0.5/tcp/4001,10.0.0.6 | 10.0.0.6",
        "network.access.denied-networks | 10.0.0.1/8 | 10.0.0.1/8",
        "storage.lease | 10ms | must be at least 1000ms.",
      })
  void wrongValueIsRefusedWithItsSetting(String name, String value, String reason) {
    assertThat(mistakes("grapevine." + name + "=" + value))
        .contains("grapevine." + name, reason)
        .hasLineCount(1)
        .doesNotContain("java.", "${");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " gpu", "gpu\nbox", "b\u00fcro", "gpu "})
  void nameThatCannotBePrintedIsRefused(String name) {
    assertThat(mistakes("grapevine.name=" + name)).contains("1 to 63 printable ASCII characters");
    assertThat(mistakes("grapevine.name=" + "x".repeat(64))).contains("1 to 63 printable");
    assertThat(mistakes("grapevine.name=gpu box")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"22:00", "22-7", "25:00-07:00", "24:00-07:00", "a-b"})
  void malformedHoursAreNamedWithAnExample(String hours) {
    assertThat(mistakes("grapevine.worker.hours=" + hours)).contains("such as 22:00-07:00");
    assertThat(mistakes("grapevine.worker.hours=22:00-24:00")).isEmpty();
  }

  @Test
  void settingsThatContradictEachOtherAreBothNamed() {
    assertThat(mistakes("grapevine.network.open=true", "grapevine.network.key-file=swarm.key"))
        .contains("grapevine.network.open")
        .contains("key-file", "set only one");
  }

  @Test
  void misplacedKeyIsNotShown() {
    assertThat(mistakes("grapevine.access.keys.nas=0123456789abcdefghij"))
        .contains("grapevine.access.keys.nas is a map")
        .doesNotContain("0123456789");
    assertThat(mistakes("grapevine.access.keys.nas.key=0123456789"))
        .contains("at least 16")
        .doesNotContain("0123456789");
  }

  @Test
  void severalMistakesAreReportedAtOnce() {
    assertThat(
            mistakes(
                "grapevine.worker.processor=4",
                "grapevine.jobs.drain-limit=3",
                "grapevine.local.workers=65"))
        .hasLineCount(3);
  }

  @Test
  void soundValuesAreAccepted() {
    assertThat(
            mistakes(
                "grapevine.jobs.lease=PT3S",
                "grapevine.jobs.drain-limit=0",
                "grapevine.worker.max-results-disk=0",
                "grapevine.storage.lease=1h",
                "grapevine.http.endpoints.resize.url=http://127.0.0.1/"))
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"../swarm.key", "application.yaml"})
  void pathIsAFileAndNoResourceOfTheApplication(String path) {
    try (GenericApplicationContext context = new GenericApplicationContext()) {
      context.setEnvironment(environment(Map.of(), Map.of("grapevine.network.key-file", path)));
      new ServiceSettingsCheck().initialize(context);
      Binder binder =
          new Binder(
              ConfigurationPropertySources.get(context.getEnvironment()),
              null,
              context.getEnvironment().getConversionService(),
              context.getBeanFactory()::copyRegisteredEditorsTo);

      assertThat(binder.bind("grapevine.network.key-file", Path.class).get())
          .isEqualTo(Path.of(path));
    }
  }

  @Test
  void portOutOfRangeIsRefused() {
    assertThat(mistakes("server.port=65536")).isEqualTo("server.port must be at most 65535.");
    assertThat(mistakes("server.port=65535")).isEmpty();
  }

  @Test
  void issuerNeedsAnAudience() {
    String issuer = "spring.security.oauth2.resourceserver.jwt.issuer-uri=https://a.example.com";
    String audiences = "spring.security.oauth2.resourceserver.jwt.audiences";

    assertThat(mistakes(issuer)).contains(audiences);
    assertThat(mistakes(issuer, audiences + "=")).contains(audiences);
    assertThat(mistakes(issuer.replace("issuer-uri", "public-key-location"))).contains(audiences);
    assertThat(mistakes(issuer, audiences + "=grapevine")).isEmpty();
  }

  @Test
  void optionOfNeitherGrapevineNorSpringIsRefused() {
    StandardEnvironment environment = environment(Map.of(), Map.of());
    environment
        .getPropertySources()
        .addFirst(
            new SimpleCommandLinePropertySource(
                "--worker.processors=2", "--server.port=1", "--debug"));

    assertThat(mistakes(environment))
        .isEqualTo("There is no setting worker.processors. See docs/reference/settings.md.");
  }

  @ParameterizedTest
  @CsvSource({
    "jobs.allowed-workers, 12D3KooW",
    "network.access.allowed-networks, 10.0.0.0/8",
    "network.access.allowed-peers, 12D3KooW",
    "network.access.denied-peers, 12D3KooW",
    "network.access.denied-peers, ${UNSET}",
    "worker.allowed-requesters, ada@12D3KooW"
  })
  void removedAccessListIsRefusedInEveryForm(String setting, String value) {
    String name = "grapevine." + setting;

    assertThat(mistakesInEveryForm(name, value))
        .allSatisfy(
            (_, said) -> assertThat(said).contains(name + " has been removed.", "members.md"));
    assertThat(mistakesInEveryForm(name + "[0]", value))
        .allSatisfy(
            (_, said) -> assertThat(said).contains(name + " has been removed.", "members.md"));
  }

  @ParameterizedTest
  @CsvSource({"jobs.allowed-workers, ''", "network.access.denied-peers, ${UNSET:}"})
  void emptyRemovedAccessListIsAcceptedInEveryForm(String setting, String value) {
    assertThat(mistakesInEveryForm("grapevine." + setting, value))
        .allSatisfy((_, said) -> assertThat(said).isEmpty());
  }

  @ParameterizedTest
  @CsvSource({"'[]', false", "'[12D3KooW]', true"})
  void removedListInYamlIsRefusedUnlessItIsEmpty(String list, boolean isRefused)
      throws IOException {
    assertThat(mistakesOfYaml("grapevine.jobs.allowed-workers: " + list))
        .matches(isRefused ? ".* has been removed.*" : "");
  }

  /** The mistakes of one setting, by the way in which it is given. */
  private static Map<String, String> mistakesInEveryForm(String name, String value) {
    StandardEnvironment commandLine = environment(Map.of(), Map.of());
    commandLine
        .getPropertySources()
        .addFirst(new SimpleCommandLinePropertySource("--%s=%s".formatted(name, value)));
    String variable = name.toUpperCase(Locale.ROOT).replace("[0]", ".0").replace('.', '_');
    return Map.of(
        "file",
        mistakes(name + "=" + value),
        "command line",
        mistakes(commandLine),
        "starter",
        mistakesInAnApplication(commandLine),
        "variable",
        mistakes(environment(Map.of(variable.replace("-", ""), value), Map.of())),
        "legacy variable",
        mistakes(environment(Map.of(variable.replace('-', '_'), value), Map.of())));
  }

  private static String mistakesInAnApplication(StandardEnvironment environment) {
    try {
      new SettingsCheck()
          .bindEmbedded(
              environment,
              StreamSupport.stream(
                      ConfigurationPropertySources.get(environment).spliterator(), false)
                  .toList());
      return "";
    } catch (StartupException failure) {
      return String.valueOf(failure.getMessage());
    }
  }
}
