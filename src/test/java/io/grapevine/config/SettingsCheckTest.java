package io.grapevine.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.util.Arrays;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.SimpleCommandLinePropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

class SettingsCheckTest {

  /** An environment with these settings alone. */
  static StandardEnvironment environment(
      Map<String, Object> variables, Map<String, Object> properties) {
    StandardEnvironment environment = new StandardEnvironment();
    MutablePropertySources sources = environment.getPropertySources();
    sources.stream().toList().forEach(source -> sources.remove(source.getName()));
    sources.addLast(
        new SystemEnvironmentPropertySource(
            StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, variables));
    sources.addLast(new MapPropertySource("settings", properties));
    return environment;
  }

  static void check(StandardEnvironment environment) {
    try (GenericApplicationContext context = new GenericApplicationContext()) {
      context.setEnvironment(environment);
      new SettingsCheck().initialize(context);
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
    } catch (StartupException mistakes) {
      return String.valueOf(mistakes.getMessage());
    }
  }

  private static String mistakesOfVariable(String name) {
    return mistakes(environment(Map.of(name, "1"), Map.of()));
  }

  @ParameterizedTest
  @CsvSource({
    "grapevine.worker.processor, grapevine.worker.processors",
    "grapevine.processors, grapevine.worker.processors",
    "grapevine.worker.processors.max, grapevine.worker.processors",
    "grapevine.job.max-timeout, grapevine.jobs.max-timeout",
    "grapevine.nmae, grapevine.name",
    "grapevin.worker.processors, grapevine.worker.processors",
    "grapevine.jobs.allowed-workers.nas, grapevine.jobs.allowed-workers",
    "grapevine.network.listen.port, grapevine.network.listen",
    "grapevine.worker.results.max, grapevine.worker.results-max",
  })
  void unknownPropertyIsRefusedWithTheNearestOne(String given, String nearest) {
    assertThat(mistakes(given + "=1"))
        .isEqualTo("There is no setting %s; the nearest one is %s.", given, nearest);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "grapevine.worker.processors=1",
        "grapevine.worker.resultsMax=1",
        "grapevine.worker.results_max=1",
        "grapevine.libp2p.ed25519=1",
        "grapevine.roles[0]=worker",
        "grapevine.worker.attributes.region=eu",
        "grapevine.worker.attributes[a.b]=1",
        "grapevine.http.endpoints.word-count.url=http://a/",
        "grapevine.access.keys.nas.right=submit",
        "spring.application.name=1",
        "grape.worker.processor=1",
      })
  void knownPropertyIsAccepted(String given) {
    assertThat(mistakes(given)).doesNotContain("There is no setting");
  }

  @ParameterizedTest
  @CsvSource({
    "GRAPEVINE_WORKER_PROCESSOR, GRAPEVINE_WORKER_PROCESSORS",
    "GRAPEVINE_BOOTSTRAP, GRAPEVINE_NETWORK_BOOTSTRAP",
    "GRAPEVINE_NETWORK_ANNOUNCE_OBSERVD, GRAPEVINE_NETWORK_ANNOUNCEOBSERVED",
    "grapevine_worker_processor, GRAPEVINE_WORKER_PROCESSORS",
  })
  void unknownVariableIsRefusedWithTheNearestOne(String given, String nearest) {
    assertThat(mistakesOfVariable(given))
        .isEqualTo(
            "There is no setting %s in the environment; the nearest one is %s.", given, nearest);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GRAPEVINE_WORKER_RESULTSMAX",
        "GRAPEVINE_WORKER_RESULTS_MAX",
        "grapevine_worker_processors",
        "GRAPEVINE_WORKER_WORKTYPES_0",
        "GRAPEVINE_WORKER_ATTRIBUTES_REGION",
        "GRAPEVINE_HTTP_ENDPOINTS_RESIZE_URL",
        "GRAPEVINE_PORT",
        "GRAPEVINE_PORT_8080_TCP",
        "GRAPEVINE_PORT_8080_TCP_ADDR",
        "GRAPEVINE_SERVICE_HOST",
        "GRAPEVINE_SERVICE_PORT_HTTP",
        "GRAPEVINE_HEADLESS_PORT_4001_TCP_PROTO",
        "GRAPEVINE_HEADLESS_SERVICE_PORT",
        "GRAPEVINES",
      })
  void knownVariableAndThoseOfKubernetesAreAccepted(String given) {
    assertThat(mistakesOfVariable(given)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "jobs.drain-limit=3 | jobs.drain-limit is '3'; it has to be a time",
        "worker.payload-size-max=8 | worker.payload-size-max is '8'; it has to be a size",
        "worker.payloadSizeMax=8000000 | worker.payload-size-max is '8000000'; it has",
        "worker.payload-size-max=3GB | worker.payload-size-max is '3GB'; it has to be at most",
        "jobs.drain-limit=${HOLD:3} | jobs.drain-limit is '${HOLD:3}'; it has to be a time",
        "name=${MACHINE} | name refers to MACHINE, which is not set",
        "worker.attributes=region=eu | worker.attributes has named values. Set each by itself, as"
            + " grapevine.worker.attributes.NAME=VALUE",
        "jobs.drain-limit=soon | jobs.drain-limit is 'soon'; it has to be a time",
        "worker.processors=many | worker.processors is 'many'; it has to be a whole number",
        "worker.processors=-1 | worker.processors is '-1'; it has to be at least 0",
        "worker.work-types=echo,Re_Size | worker.work-types is 'Re_Size'; it has to be 1 to 64",
        "roles=boss | roles is 'boss'; it has to be one of requester, worker",
        "roles= | roles is ''; it has to be requester, worker, or both",
        "http.endpoints.resize.concurrency=x | http.endpoints.resize.concurrency is 'x'; it has",
        "http.endpoints.resize.timout=90s | There is no setting"
            + " grapevine.http.endpoints.resize.timout",
        "http.endpoints[Re_Size].url=http://a/ | a work type is 1 to 64 lower-case letters",
        "network.connections-max=0 | network.connections-max is '0'; it has to be at least 1",
        "network.listen=/ip4/10.0.0.5/tcp/4001,10.0.0.6 | network.listen is '10.0.0.6'; it has to"
            + " be a multiaddr such as /ip4/10.0.0.5/tcp/4001: ",
        "network.access.denied-networks=10.0.0.1/8 | network.access.denied-networks is"
            + " '10.0.0.1/8'; it has to be a network such as 10.0.0.0/8",
        "network.access.allowed-peers=nobody | network.access.allowed-peers is 'nobody'; it has",
        "web-scrape.allowed-networks=local | web-scrape.allowed-networks is 'local'; it has to be",
        "network.limits.buffers-size-max=5KB | buffers-size-max (5KB) is less than 1MB",
        "local.workers=65 | local.workers is '65'; it has to be at most 64",
        "storage.lease=10ms | storage.lease is '10ms'; it has to be at least 1000ms",
        "jobs.default-timeout=999d | jobs.default-timeout (999d) is longer than"
            + " grapevine.jobs.max-timeout",
      })
  void wrongValueIsRefusedInOneSentence(String setting, String sentence) {
    assertThat(mistakes("grapevine." + setting))
        .contains(sentence)
        .contains("grapevine.")
        .endsWith(".")
        .doesNotContain("\n");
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
    String high = "grapevine.network.connections-high";
    String low = "grapevine.network.connections-low";
    String max = "grapevine.network.connections-max";
    assertThat(mistakes(max + "=100", high + "=200"))
        .isEqualTo("%s (200) is more than %s (100).", high, max);
    assertThat(mistakes(max + "=100", high + "=50", low + "=60"))
        .isEqualTo("%s (60) is more than %s (50).", low, high);
    assertThat(mistakes(max + "=100", low + "=101"))
        .isEqualTo("%s (101) is more than %s (100).", low, max);
    assertThat(mistakes("grapevine.network.open=true", "grapevine.network.key-file=swarm.key"))
        .contains("grapevine.network.open (true)")
        .contains("grapevine.network.key-file (swarm.key)");
  }

  @Test
  void misplacedKeyIsNotShown() {
    assertThat(mistakes("grapevine.access.keys.nas=0123456789abcdefghij"))
        .contains("grapevine.access.keys.nas has named values")
        .doesNotContain("0123456789");
  }

  @Test
  void allMistakesAreReportedAtOnce() {
    assertThat(
            mistakes(
                    "grapevine.worker.processor=4",
                    "grapevine.jobs.drain-limit=soon",
                    "grapevine.worker.results-max=-1",
                    "grapevine.network.connections-max=0")
                .lines())
        .containsExactlyInAnyOrder(
            "There is no setting grapevine.worker.processor; the nearest one is"
                + " grapevine.worker.processors.",
            "grapevine.jobs.drain-limit is 'soon'; it has to be a time with its unit, such as"
                + " 500ms, 3s, 5m, 1h or 30d.",
            "grapevine.worker.results-max is '-1'; it has to be at least 1.",
            "grapevine.network.connections-max is '0'; it has to be at least 1.");
  }

  @Test
  void soundValuesAreAccepted() {
    assertThat(
            mistakes(
                "grapevine.jobs.lease=PT3S",
                "grapevine.jobs.drain-limit=0",
                "grapevine.worker.results-disk-max=0",
                "grapevine.worker.result-retention=1h",
                "grapevine.network.limits.buffers-size-max=0",
                "grapevine.http.endpoints.resize.url=http://127.0.0.1/"))
        .isEmpty();
  }

  @Test
  void issuerNeedsAnAudience() {
    String issuer = "spring.security.oauth2.resourceserver.jwt.issuer-uri=https://a.example.com";
    String audiences = "spring.security.oauth2.resourceserver.jwt.audiences";

    assertThat(mistakes(issuer)).contains(audiences);
    assertThat(mistakes(issuer, audiences + "=grapevine")).isEmpty();
  }

  @Test
  void portOutOfRangeIsRefused() {
    assertThat(mistakes("server.port=65536"))
        .isEqualTo("server.port is '65536'; it has to be at most 65535.");
    assertThat(mistakes("server.port=65535")).isEmpty();
  }

  @Test
  void optionOfNeitherGrapevineNorSpringIsRefused() {
    StandardEnvironment environment = environment(Map.of(), Map.of("own.value", "1"));
    environment
        .getPropertySources()
        .addFirst(
            new SimpleCommandLinePropertySource(
                "--worker.processors=2", "--server.port=1", "--debug"));

    assertThat(mistakes(environment))
        .isEqualTo(
            "There is no setting worker.processors; the nearest one is"
                + " grapevine.worker.processors.");
  }

  @Test
  void argumentWithoutDashesIsRefused() {
    assertThatExceptionOfType(StartupException.class)
        .isThrownBy(() -> check(environment(Map.of(), Map.of("nonOptionArgs", "name=gpu-box"))))
        .withMessageContaining("settings begin with two dashes");
  }
}
