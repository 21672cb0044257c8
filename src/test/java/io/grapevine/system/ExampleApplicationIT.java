package io.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.testing.PackagedJar;
import io.grapevine.testing.Programs;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringBootVersion;
import org.springframework.util.FileSystemUtils;

/**
 * Builds the example in docs/examples/spring-boot with Maven against the starter, and runs it. Two
 * variants lay the files of src/test/resources/applications over it.
 *
 * <p>Each variant costs a build, so most of them run only at night. The test of the tutorials is
 * offline, and relies on what the tests with the tag {@code slow} have downloaded.
 */
@Tag("nightly")
class ExampleApplicationIT {
  private static final Map<String, String> MODULES_BY_ARTIFACT =
      Map.of(
          "grapevine-libp2p",
          "libp2p",
          "grapevine-protocol",
          "protocol",
          "grapevine-peer",
          "peer",
          "grapevine-spring-boot-starter",
          "starter",
          "grapevine-dashboard",
          "dashboard");
  private static final Path EXAMPLE = Path.of("docs/examples/spring-boot");
  private static final Path VARIANTS = Path.of("src/test/resources/applications");

  /** Maven reads the user's repository behind this one, and writes only here. */
  private static final Path REPOSITORY = Path.of("target/example-repository").toAbsolutePath();

  private static final String VERSION = "0.1.0-SNAPSHOT";
  private static final Pattern PORT = Pattern.compile("(?s)started on port (\\d+).*Started Shop");
  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  @TempDir private Path project;
  private @Nullable Process shop;
  private int port;

  @BeforeAll
  static void installLibraries() throws IOException {
    // The jars of the modules are as fresh as this one.
    Path _ = PackagedJar.path();
    install("grapevine-parent", ".pom", Path.of("pom.xml"));
    for (var module : MODULES_BY_ARTIFACT.entrySet()) {
      install(module.getKey(), ".pom", Path.of("src", module.getValue(), "pom.xml"));
      install(module.getKey(), ".jar", jar(module.getKey()));
    }
  }

  private static void install(String artifact, String suffix, Path file) throws IOException {
    Path folder = Files.createDirectories(REPOSITORY.resolve("io/grapevine", artifact, VERSION));
    Files.copy(
        file,
        folder.resolve(artifact + "-" + VERSION + suffix),
        StandardCopyOption.REPLACE_EXISTING);
  }

  private static Path jar(String artifact) {
    return Path.of(
        "src/%s/target/%s-%s.jar".formatted(MODULES_BY_ARTIFACT.get(artifact), artifact, VERSION));
  }

  @AfterEach
  void stop() throws InterruptedException {
    if (shop != null) {
      shop.destroyForcibly().waitFor();
    }
  }

  @Test
  @Tag("slow")
  void librariesHaveNothingThatSpringBootTakesForTheApplicationsOwn() throws IOException {
    Set<String> entries = new TreeSet<>();
    for (String artifact : MODULES_BY_ARTIFACT.keySet()) {
      entries.addAll(entries(jar(artifact)));
    }

    assertThat(entries)
        .filteredOn(name -> !name.matches("(io/grapevine/|META-INF/maven/).*|.*[.]proto"))
        .containsExactlyInAnyOrder(
            "META-INF/MANIFEST.MF",
            "META-INF/spring.factories",
            "META-INF/spring-configuration-metadata.json",
            "META-INF/spring/org.springframework.boot.autoconfigure.AutoConfiguration.imports");
  }

  @Test
  @Tag("slow")
  void exampleRunsItsJobsAndGetsNothingElse() throws Exception {
    build(null, "starter-webmvc");
    start();

    assertThat(order("apples", 3).body()).isEqualTo("{\"totalCents\":120}");
    assertThat(order("plums", 3).body()).contains("422", "We sell no plums");
    assertThat(order("apples", 0).body()).contains("422", "quantity");
    for (String path : List.of("/", "/api/v1/jobs", "/swagger-ui.html", "/actuator/health")) {
      assertThat(get(path).body()).as(path).contains("\"status\":404,\"error\":\"Not Found\"");
    }
    assertThat(Files.readString(log())).contains(":: Spring Boot ::", "[shop]");
    assertThat(String.join(" ", entries(project.resolve("target/shop.jar"))))
        .doesNotContain("jsoup", "swagger", "crawler", "security", "actuator", "health")
        .doesNotContain("spring-boot-jdbc", "spring-boot-flyway", "dataformat")
        .doesNotContain("opentelemetry", "prometheus", "micrometer-tracing");
  }

  @Test
  void applicationKeepsItsSecurityDatabaseJsonPagesAndActuator() throws Exception {
    build(
        "opinionated", "starter-webmvc", "starter-security", "starter-flyway", "starter-actuator");
    start();

    assertThat(order("apples", 3).body()).isEqualTo("{\"total_cents\":120}");
    assertThat(get("/admin").headers().firstValue("WWW-Authenticate").orElseThrow())
        .startsWith("Basic");
    assertThat(get("/tables").body())
        .isEqualTo("[\"flyway_schema_history\",\"grapevine_outbox\",\"orders\"]");
    assertThat(get("/").body()).contains("The shop");
    assertThat(get("/actuator/info").body()).isEqualTo("{}");
    assertThat(get("/actuator/health").body()).contains("\"db\"", "\"grapevine\"", "\"store\"");
    assertThat(get("/actuator/metrics").body()).contains("grapevine.jobs", "grapevine.store");
  }

  @Test
  void applicationWithoutAWebServerRunsItsJobAndEnds() throws Exception {
    build("headless", "starter");

    assertThat(Programs.run(project, Programs.java("-jar", "target/shop.jar")))
        .contains("Quote[totalCents=110]")
        .doesNotContain("Tomcat", "ERROR", "NoClassDefFoundError");
  }

  @Test
  void applicationOnPostgresCanExcludeSqlite() throws Exception {
    String store = "--grapevine.storage.url=" + TestPostgres.freshUrl();
    copySources(null);
    String exclusion =
        "<exclusions><exclusion><groupId>org.xerial</groupId><artifactId>sqlite-jdbc</artifactId></exclusion></exclusions>";
    runMaven(
        withDashboard(pom("starter-webmvc"))
            .replace(VERSION + "</version>", VERSION + "</version>" + exclusion));
    // An empty file has no jobs, so the start needs no driver to check it.
    Files.createFile(
        Files.createDirectories(project.resolve("grapevine-data/1")).resolve("grapevine.db"));

    start(store, "--grapevine.dashboard.port=0", "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0");

    assertThat(order("apples", 3).body()).isEqualTo("{\"totalCents\":120}");
    assertThat(entries(project.resolve("target/shop.jar"))).noneMatch(it -> it.contains("sqlite"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"starter", "starter-webmvc,starter-restclient,starter-actuator"})
  void autoConfigurationIsTheSameWithAndWithoutStarterAndDashboard(String starters)
      throws Exception {
    FileSystemUtils.copyRecursively(VARIANTS.resolve("report"), project);
    String pom = pom(starters.split(",", -1));

    List<String> without =
        report(pom.replaceAll("(?s)<dependency>\\s*<groupId>io.grapevine.*?</dependency>", ""));
    List<String> with = report(withDashboard(pom));

    assertThat(with).contains("io.grapevine.dashboard.DashboardAutoConfiguration true");
    assertThat(with).filteredOn(line -> !line.startsWith("io.grapevine.")).isEqualTo(without);
    // Spring picks these up without an entry in the report.
    assertThat(String.join(" ", entries(project.resolve("target/shop.jar"))))
        .doesNotContain("httpclient", "validation-api", "dataformat");
  }

  private List<String> report(String pom) throws IOException {
    FileSystemUtils.deleteRecursively(project.resolve("target"));
    runMaven(pom);
    Programs.run(
        project,
        Programs.java(
            "-jar", "target/shop.jar", "--server.port=0", "--grapevine.dashboard.port=0"));
    return Files.readAllLines(project.resolve("report.txt"));
  }

  @Test
  @Tag("slow")
  void dashboardShowsTheApplicationsJobsAndInvitesWithItsOwnKeyPageAndJson() throws Exception {
    checkDashboard(String.valueOf(SpringBootVersion.getVersion()));
  }

  /** These are the oldest supported Spring Boot, and the one with the oldest protobuf. */
  @ParameterizedTest
  @ValueSource(strings = {"4.0.1", "4.1.0"})
  void dashboardWorksOnOlderVersionsOfSpringBoot(String boot) throws Exception {
    checkDashboard(boot);
  }

  @Test
  void applicationOnAnUnsupportedSpringBootNamesTheVersionThatItNeeds() throws Exception {
    copySources("headless");
    runMaven(pom("starter").replaceFirst("<version>[^<]*", "<version>4.0.0"));

    assertThatThrownBy(() -> Programs.run(project, Programs.java("-jar", "target/shop.jar")))
        .hasMessageContaining("needs Spring Boot 4.0.1 or later, but this application has 4.0.0");
  }

  private void checkDashboard(String boot) throws Exception {
    copySources("opinionated");
    runMaven(
        withDashboard(pom("starter-webmvc", "starter-security", "starter-flyway"))
            .replaceFirst("<version>[^<]*", "<version>" + boot));
    start("--grapevine.dashboard.port=0");
    assertThat(order("apples", 3).body()).isEqualTo("{\"total_cents\":120}");

    assertThat(Files.readString(log())).contains("(v" + boot + ")").doesNotContain("no schema");

    Matcher line =
        Pattern.compile("dashboard is at http://127.0.0.1:(\\d+)/.*in the file (.*)")
            .matcher(Files.readString(log()));
    assertThat(line.find()).isTrue();
    port = Integer.parseInt(line.group(1));
    String key = Files.readString(Path.of(line.group(2))).strip();

    assertThat(get("/").body()).contains("Grapevine").doesNotContain("The shop");
    assertThat(get("/api/v1/jobs").statusCode()).isEqualTo(401);
    assertThat(call("GET", "jobs", key)).contains("\"shop\"", "submittedAt");
    assertThat(call("POST", "session/links", key)).contains("#login=");
    assertThat(call("POST", "network/invitations", key, "{\"types\":[\"echo\"]}"))
        .contains("\"line\"");
    // A large job is parsed with other parts of Jackson than a small one.
    for (int size : List.of(1, 3 << 20)) {
      String job = "{\"type\":\"echo\",\"payload\":\"%s\"}".formatted("x".repeat(size));
      HttpRequest submission =
          request("/api/v1/jobs")
              .headers("Authorization", "Bearer " + key, "Content-Type", "application/json")
              .POST(BodyPublishers.ofString(job))
              .build();
      assertThat(HTTP.send(submission, BodyHandlers.discarding()).statusCode()).isEqualTo(202);
    }
  }

  private String call(String method, String path, String key) throws Exception {
    return call(method, path, key, "");
  }

  private String call(String method, String path, String key, String json) throws Exception {
    return HTTP.send(
            request("/api/v1/" + path)
                .headers("Authorization", "Bearer " + key, "Content-Type", "application/json")
                .method(method, BodyPublishers.ofString(json))
                .build(),
            BodyHandlers.ofString())
        .body();
  }

  private static String withDashboard(String pom) {
    return pom.replace("grapevine-spring-boot-starter", "grapevine-dashboard");
  }

  /** Builds the example with these starters of Spring Boot in place of its own. */
  private void build(@Nullable String variant, String... starters) throws IOException {
    copySources(variant);
    runMaven(pom(starters));
  }

  private void copySources(@Nullable String variant) throws IOException {
    FileSystemUtils.copyRecursively(EXAMPLE.resolve("src"), project.resolve("src"));
    if (variant != null) {
      FileSystemUtils.copyRecursively(VARIANTS.resolve(variant), project);
    }
  }

  private static String pom(String... starters) throws IOException {
    String next =
        "</artifactId></dependency><dependency><groupId>org.springframework.boot</groupId><artifactId>";
    String artifacts =
        Arrays.stream(starters).map("spring-boot-"::concat).collect(Collectors.joining(next));
    return Files.readString(EXAMPLE.resolve("pom.xml"))
        .replace("spring-boot-starter-webmvc", artifacts);
  }

  private void runMaven(String pomText) throws IOException {
    Path pom = Files.writeString(project.resolve("pom.xml"), pomText);
    String usersRepository =
        System.getProperty("localRepository", System.getProperty("user.home") + "/.m2/repository");
    Programs.run(
        Path.of("").toAbsolutePath(),
        List.of(
            "env",
            "JAVA_HOME=" + System.getProperty("java.home"),
            "./mvnw",
            "--batch-mode",
            "--quiet",
            "--file=" + pom,
            "-Dmaven.repo.local=" + REPOSITORY,
            "-Dmaven.repo.local.tail=" + usersRepository,
            "-Dmaven.test.skip=true",
            "package"));
  }

  private void start(String... settings) throws IOException {
    List<String> command =
        new ArrayList<>(Programs.java("-jar", "target/shop.jar", "--server.port=0"));
    command.addAll(List.of(settings));
    Process started =
        new ProcessBuilder(command)
            .directory(project.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log().toFile())
            .start();
    shop = started;
    await()
        .atMost(PATIENCE)
        .until(() -> !started.isAlive() || PORT.matcher(Files.readString(log())).find());
    Matcher line = PORT.matcher(Files.readString(log()));
    assertThat(line.find()).as(Files.readString(log())).isTrue();
    port = Integer.parseInt(line.group(1));
  }

  private Path log() {
    return project.resolve("shop.log");
  }

  private HttpResponse<String> order(String article, int quantity) throws Exception {
    String order = "{\"article\":\"%s\",\"quantity\":%d}".formatted(article, quantity);
    return HTTP.send(
        request("/orders")
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(order))
            .build(),
        BodyHandlers.ofString());
  }

  private HttpResponse<String> get(String path) throws Exception {
    return HTTP.send(request(path).build(), BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)).timeout(PATIENCE);
  }

  private static List<String> entries(Path jar) throws IOException {
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      return zip.stream().filter(entry -> !entry.isDirectory()).map(ZipEntry::getName).toList();
    }
  }
}
