package io.grapevine.system;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.grapevine.cli.FakeTerminal;
import io.grapevine.testing.Deployment;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tables, lists and other files as people save them, through the API and the command line. */
class SavedInputIT {
  private static final String PEER = "server";
  private static final String KEY = "k".repeat(32);
  private static final String SCHEMA =
      """
      {"type":"object","required":["name"],"properties":{"name":{"type":"string"},"count":{"type":"integer"},"price":{"type":"number"}}}\
      """;

  /** The names that the type greet has got. It fails for those that are broken. */
  private static final List<String> calls = new CopyOnWriteArrayList<>();

  private static final List<String> broken = new CopyOnWriteArrayList<>();
  private static Deployment deployment;
  private static HttpServer endpoint;

  private final Path home;
  private final FakeTerminal user;

  SavedInputIT(@TempDir Path home) {
    this.home = home;
    user = new FakeTerminal(home);
    user.environment.put("GRAPEVINE_KEY", KEY);
    user.environment.put("GRAPEVINE_URL", deployment.to(PEER, "/", KEY).build().uri().toString());
    calls.clear();
    broken.clear();
  }

  @BeforeAll
  static void start(@TempDir Path data) throws IOException {
    endpoint = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    endpoint.createContext("/", SavedInputIT::greet);
    endpoint.start();
    Files.writeString(data.resolve("secret"), "\uFEFF" + "s".repeat(32) + "\r\n", UTF_16LE);
    deployment = new Deployment(data);
    deployment.start(
        PEER,
        "jdbc:sqlite:" + data.resolve("store.db"),
        List.of(
            "--grapevine.access.keys.ada.key=" + KEY,
            "--grapevine.access.keys.ada.right=submit",
            "--grapevine.http.endpoints.greet.url=http://127.0.0.1:"
                + endpoint.getAddress().getPort(),
            "--grapevine.http.endpoints.greet.payload-schema=" + SCHEMA));
  }

  /** Returns the payload, or a text of as many bytes as its count. */
  private static void greet(HttpExchange call) throws IOException {
    byte[] answer = call.getRequestBody().readAllBytes();
    JsonNode payload = JsonMapper.shared().readTree(answer);
    String name = payload.path("name").asString("");
    calls.add(name);
    boolean isFile = name.equals("file");
    answer = isFile ? "x".repeat(payload.path("count").asInt()).getBytes(UTF_8) : answer;
    call.getResponseHeaders().set("Content-Type", isFile ? "text/plain" : "application/json");
    call.sendResponseHeaders(broken.contains(name) ? 400 : 200, answer.length);
    try (var out = call.getResponseBody()) {
      out.write(answer);
    }
  }

  @AfterAll
  static void stop() {
    deployment.close();
    endpoint.stop(0);
  }

  static Stream<Arguments> savedFiles() {
    Map<String, String> clean =
        Map.of(
            "text/csv", "name;count\nZoë;\n;\n007;\n",
            "text/plain", "Zoë\n\n007\n",
            "application/jsonl", "{\"name\":\"Zoë\"}\n\n{\"name\":\"007\"}\n\n",
            "application/json", "[{\"name\":\"Zoë\"},\n{\"name\":\"007\"}]\n");
    return clean.entrySet().stream()
        .flatMap(
            it ->
                Stream.of(
                        it.getValue().strip().getBytes(UTF_8),
                        ("\uFEFF" + it.getValue().replace("\n", "\r\n")).getBytes(UTF_8),
                        ("\uFEFF" + it.getValue()).getBytes(UTF_16LE))
                    .map(saved -> arguments(it.getKey(), saved)));
  }

  @ParameterizedTest
  @MethodSource("savedFiles")
  void batchHasTheSameItemsInEveryFormat(String mediaType, byte[] saved) {
    assertThat(resultOf(post("batches?type=greet", mediaType, saved)))
        .isEqualTo("[{\"name\":\"Zoë\"},{\"name\":\"007\"}]");
  }

  @ParameterizedTest
  @CsvSource({
    "batches?type=greet, text/csv",
    "batches?type=greet, text/plain",
    "jobs, application/json",
    "queues/echo/jobs, application/json"
  })
  void windows1252IsRefusedWithItsCause(String path, String mediaType) {
    assertThat(post(path, mediaType, "\"Zoë\"".getBytes(Charset.forName("windows-1252"))).body())
        .contains("not UTF-8");
  }

  @Test
  void refusalNamesTheRowOfTheSpreadsheet() {
    byte[] table = "name;count\nAda;1\n;\nBob;1,5\n".getBytes(UTF_8);

    assertThat(post("batches?type=greet", "text/csv", table).body())
        .contains("Item 2 (row 4)", "a whole number", "'1,5'");
    assertThat(calls).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "'', UTF-8, Zoë",
    "'', windows-1252, not UTF-8",
    "'; charset=windows-1252', windows-1252, Zoë"
  })
  void formFieldKeepsItsLettersOrIsRefused(String declared, Charset saved, String answer) {
    String form =
        "--x\r\nContent-Disposition: form-data; name=\"a\"\r\nContent-Type: text/plain%s\r\n\r\nZoë\r\n--x--\r\n"
            .formatted(declared);

    assertThat(
            post("queues/echo/jobs", "multipart/form-data; boundary=x", form.getBytes(saved))
                .body())
        .contains(answer);
  }

  @Test
  void optionsAreReadAsPeopleTypeThem() {
    JsonNode job =
        deployment.post(PEER, "queues/echo/jobs?priority=high&attemptTimeout=1h30m", KEY, "1");

    assertThat(job.path("priority").asString()).isEqualTo("HIGH");
    assertThat(job.path("attemptTimeout").asString()).isEqualTo("PT1H30M");
  }

  @Test
  void submitTakesAMarkedFileStandardInputAndTextWithAnAtSign() throws IOException {
    Files.writeString(home.resolve("a.json"), "\uFEFF{\"name\":\"Zoë\"}");
    Files.writeString(home.resolve("a.txt"), "Zoë");

    assertThat(run(0, "submit greet @a.json --wait")).isEqualTo("{\"name\":\"Zoë\"}");
    assertThat(run(0, "submit greet @a.txt --wait")).isEqualTo("{\"name\":\"Zoë\"}");
    assertThat(run(0, "submit echo name=@@ada --wait")).isEqualTo("{\"name\":\"@ada\"}");
    assertThat(run(0, "submit echo @@ada --wait")).isEqualTo("\"@ada\"");
    user.input = "{\"name\":\"Ada\"}";
    assertThat(run(0, "submit greet @- --wait")).isEqualTo(user.input);
    user.input = "Ada";
    assertThat(run(0, "submit greet @- --wait")).isEqualTo("{\"name\":\"Ada\"}");
  }

  @Test
  void mapPrintsItsItemsInTheOrderOfTheInput() {
    user.input = "{\"delay\":\"300ms\"}\n{\"failure\":\"permanent\"}\n3\n";

    assertThat(run(1, "map echo --items -").lines())
        .satisfiesExactly(
            it -> assertThat(it).isEqualTo("{\"item\":1,\"result\":{\"delay\":\"300ms\"}}"),
            it -> assertThat(it).startsWith("{\"item\":2,\"failure\":"),
            it -> assertThat(it).isEqualTo("{\"item\":3,\"result\":3}"));
  }

  @Test
  void formatOfTheItemsCanBeNamed() {
    user.input = "name,count\nAda,007\n";
    run(1, "map greet --items -");
    assertThat(user.err()).contains("--format csv");

    assertThat(run(0, "map greet --items - --format csv"))
        .isEqualTo("{\"item\":1,\"result\":{\"name\":\"Ada\",\"count\":7}}\n");
  }

  @ParameterizedTest
  @CsvSource({
    "a, Title/name;count/Ada;1",
    "a, '\tname/0\tAda'",
    "a, \"Heroes\"/\"Low\"",
    "a.txt, Title/name\tcount/Ada\t1"
  })
  void itemsThatCouldHaveAnotherFormatAreNotTakenForLines(String file, String rows)
      throws IOException {
    Files.writeString(home.resolve(file), rows.replace('/', '\n'));

    run(1, "map greet --items " + file);

    assertThat(user.err()).contains("--format");
    assertThat(calls).isEmpty();
  }

  @Test
  void pointBeforeThreeDigitsIsADecimalPointOnlyIfTheUserSaysSo() throws IOException {
    Files.writeString(home.resolve("a.csv"), "name,price\nAda,1.250\n");

    run(1, "map greet --items a.csv");

    assertThat(user.err()).contains("row 2", "thousands", "--decimal-point");
    assertThat(run(0, "map greet --items a.csv --decimal-point")).contains("\"price\":1.25");
  }

  @Test
  void decimalCommaCannotBeDeclared() {
    assertThat(
            post("batches?type=greet", "text/csv; decimal=comma", "name\nAda".getBytes(UTF_8))
                .body())
        .contains("only have decimal=point");
  }

  @Test
  void nulInACellIsRefusedWithItsCause() {
    assertThat(post("batches?type=greet", "text/csv", "name\nA\0da\n".getBytes(UTF_8)).body())
        .contains("NUL character");
  }

  @Test
  void mapWithAFolderRepeatsOnlyWhatHasFailedAndSavesFiles() throws IOException {
    Files.writeString(home.resolve("a.csv"), "name,count\nAda,\nBob,\nfile,3\nfile,200000\n");
    String map = "map greet --items a.csv --save out";
    broken.add("Bob");
    run(1, map);
    broken.clear();

    String lines = run(0, map);

    assertThat(lines.lines())
        .containsExactly(
            "{\"item\":1,\"result\":{\"name\":\"Ada\"}}",
            "{\"item\":2,\"result\":{\"name\":\"Bob\"}}",
            "{\"item\":3,\"files\":[\"3.txt\"]}",
            "{\"item\":4,\"files\":[\"4.txt\"]}");
    assertThat(home.resolve("out/results.jsonl")).hasContent(lines);
    assertThat(home.resolve("out/3.txt")).hasContent("xxx");
    assertThat(home.resolve("out/4.txt")).hasSize(200_000);
    assertThat(run(0, map)).isEqualTo(lines);
    assertThat(calls).containsExactlyInAnyOrder("Ada", "Bob", "Bob", "file", "file");

    Files.delete(home.resolve("out/3.txt"));
    run(1, map);
    assertThat(user.err()).contains("have been deleted");
  }

  @Test
  void folderTakesCorrectedOptionsButNoOtherItems() throws IOException {
    Files.writeString(home.resolve("a.txt"), "Ada\n");
    String map = "map greet --items a.txt --save out";
    run(1, map + " -o attemptTimeout=2hours");
    run(0, map + " -o attemptTimeout=2h");

    Files.writeString(home.resolve("a.txt"), "Bob\n");
    run(1, map);

    assertThat(user.err()).contains("results of other items");
    assertThat(calls).containsExactly("Ada");
  }

  @Test
  void optionThatIsAddedOnResumeHoldsForTheRepeatedItems() throws IOException {
    String map = mapWithAFailedItem("");

    run(0, map + " -o attemptTimeout=7h");

    String batch = user.err().lines().filter(it -> it.startsWith("Batch ")).toList().getLast();
    JsonNode children =
        deployment.get(PEER, "jobs?parent=" + batch.substring("Batch ".length()), KEY);
    assertThat(children.path("items").findValuesAsString("attemptTimeout"))
        .containsOnlyOnce("PT7H");
    assertThat(calls).containsExactlyInAnyOrder("Ada", "Bob", "Bob");
  }

  @ParameterizedTest
  @CsvSource({
    "' -o label=a=1 -o label=b=2', attemptTimeout=7h",
    "' -o label=a=1 -o attemptTimeout=8h', label=b=2"
  })
  void resumeWithoutAnEarlierOptionIsRefused(String later, String missing) throws IOException {
    String map = mapWithAFailedItem(" -o attemptTimeout=7h -o label=a=1 -o label=b=2");

    run(1, map + later);

    assertThat(user.err()).contains("has the option " + missing);
  }

  /** Returns the command, without the options of this first run. */
  private String mapWithAFailedItem(String options) throws IOException {
    Files.writeString(home.resolve("a.txt"), "Ada\nBob\n");
    String map = "map greet --items a.txt --save out";
    broken.add("Bob");
    run(1, map + options);
    broken.clear();
    return map;
  }

  @Test
  void mapWithAFolderContinuesItsBatchAfterAnInterruption() throws IOException {
    Files.writeString(home.resolve("a.csv"), "name,count\nAda,\nfile,3\n");
    Path obstacle =
        Files.writeString(Files.createDirectory(home.resolve("out")).resolve("2.txt"), "mine");
    run(1, "map greet --items a.csv --save out");
    Files.delete(obstacle);

    assertThat(run(0, "map greet --items a.csv --save out").lines()).hasSize(2);
    assertThat(calls).containsExactlyInAnyOrder("Ada", "file");
  }

  private String run(int exitCode, String words) {
    int code = user.run(words.split(" "));
    assertThat(code).as(user.err()).isEqualTo(exitCode);
    return user.out();
  }

  private static HttpResponse<String> post(String path, String mediaType, byte[] body) {
    return deployment.send(
        deployment
            .to(PEER, path, KEY)
            .headers("Content-Type", mediaType, "Prefer", "wait=60")
            .POST(BodyPublishers.ofByteArray(body)));
  }

  private static String resultOf(HttpResponse<String> job) {
    assertThat(job.statusCode()).as(job.body()).isEqualTo(200);
    return JsonMapper.shared().readTree(job.body()).at("/result/json").toString();
  }
}
