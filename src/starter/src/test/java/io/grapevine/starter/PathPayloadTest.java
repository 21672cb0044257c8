package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.grapevine.client.FanOut;
import io.grapevine.client.JobBuilder;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobContext;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.client.JobResult;
import io.grapevine.job.Content;
import java.io.File;
import java.io.FileInputStream;
import java.io.FileWriter;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.core.io.FileSystemResource;
import org.springframework.core.io.Resource;

/** Files in the payloads and results of an application. The tests share one application. */
@Tag("slow")
class PathPayloadTest {
  private static final TestApplications APPLICATIONS = new TestApplications();
  private static JobClient jobs;

  @TempDir private Path folder;

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  @JsonSubTypes(@JsonSubTypes.Type(Photo.class))
  sealed interface Attachment {}

  record Photo(Path file) implements Attachment {}

  record Mail(String subject, List<Attachment> attachments, Map<String, Path> named) {}

  record Book(Path cover, List<Path> pages) {}

  record Texts(String title, List<String> pages, Map<String, CharSequence> notes) {}

  record Attached(Resource file) {}

  record Keyed(Map<File, Integer> sizes) {}

  static class StreamApplication {
    @JobHandler("count")
    int count(InputStream bytes) throws IOException {
      return bytes.available();
    }
  }

  static class Application {
    @JobHandler("shout")
    Path shout(Path file) throws IOException {
      return Files.writeString(file, Files.readString(file).toUpperCase(Locale.ROOT));
    }

    @JobHandler("shout-file")
    File shoutFile(File file) throws IOException {
      return shout(file.toPath()).toFile();
    }

    @JobHandler("path-result")
    Path pathResult(String path) {
      return Path.of(path);
    }

    @JobHandler("path-child")
    FanOut pathChild(String path) {
      return FanOut.of(List.of(jobs.job("locate", Path.of(path))));
    }

    @JobHandler("stream-result")
    Object streamResult(String text) {
      return List.of(new StringReader(text));
    }

    @JobHandler(value = "texts", maxAttempts = 1)
    void texts(Texts texts) {}

    @JobHandler("album")
    List<Photo> album(Path file) {
      return List.of(new Photo(file));
    }

    @JobHandler("locate")
    String locate(Path file) {
      return file.toString();
    }

    @JobHandler("forward")
    Mail forward(Mail mail) {
      return mail;
    }

    @JobHandler("split")
    FanOut split(Book book) {
      return FanOut.of(book.pages().stream().map(page -> jobs.job("shout", page)).toList())
          .then(jobs.job("bind", Map.of("cover", book.cover())), "pages");
    }

    @JobHandler("bind")
    Path bind(Book book, JobContext job) throws IOException {
      StringBuilder text = new StringBuilder(Files.readString(book.cover()));
      for (Path page : book.pages()) {
        text.append(Files.readString(page));
      }
      return Files.writeString(job.folder().resolve("book.txt"), text);
    }
  }

  @BeforeAll
  static void start() {
    jobs =
        APPLICATIONS
            .start(List.of("grapevine.test=true"), Application.class)
            .getBean(JobClient.class);
  }

  @AfterAll
  static void stop() {
    APPLICATIONS.close();
  }

  @Test
  void handlerMayChangeAndReturnItsCopyOfAFile() throws Exception {
    Path original = Files.writeString(folder.resolve("a.txt"), "a".repeat(300_000));

    JobResult result = run("shout", original);

    assertThat(result.mediaType()).isEqualTo("text/plain");
    assertThat(result.as(Path.class, folder.resolve("out")))
        .startsWith(folder.resolve("out"))
        .hasFileName("a.txt")
        .hasContent("A".repeat(300_000));
    assertThat(original).hasContent("a".repeat(300_000));
  }

  @Test
  void resultIsReadAsAGenericType() throws Exception {
    var photos = new ParameterizedTypeReference<List<Photo>>() {};

    JobResult result = run("album", file("a"));

    assertThat(result.as(photos).getFirst().file()).hasContent("a");
    assertThat(result.as(photos, folder).getFirst().file()).startsWith(folder).hasContent("a");
  }

  @Test
  void copyIsDeletedAfterTheAttempt() throws Exception {
    Path copy = Path.of(run("locate", file("a")).as(String.class));

    assertThat(copy).isAbsolute().hasFileName("a.txt");
    await().until(() -> Files.notExists(copy));
  }

  @Test
  void rawBodyBecomesAFileIfAPathIsWanted() throws Exception {
    assertThat(run("shout", Content.of("text/plain", "a".getBytes(UTF_8))).as(Path.class))
        .hasContent("A");
  }

  @Test
  void filesTravelInRecordsListsMapsAndPolymorphicTypes() throws Exception {
    String subject = "Grüße 🍇".repeat(2_000);
    Mail sent =
        new Mail(
            subject, List.of(new Photo(file("a")), new Photo(file(""))), Map.of("x/~y", file("b")));

    Mail received = run("forward", sent).as(Mail.class);

    assertThat(received.subject()).isEqualTo(subject);
    assertThat(received.attachments())
        .map(it -> Files.readString(((Photo) it).file()))
        .containsExactly("a", "");
    assertThat(received.named().get("x/~y"))
        .hasFileName("b.txt")
        .hasContent("b")
        .isNotEqualTo(file("b"));
  }

  @Test
  void fanOutPassesFilesToItsChildrenAndItsLastStep() throws Exception {
    Book book = new Book(file("c"), List.of(file("a"), file("b"), file("a")));

    assertThat(run("split", book).as(Path.class)).hasFileName("book.txt").hasContent("cABA");
  }

  @Test
  void batchHasFilesAsItemsAndResults() throws Exception {
    JobId batch = jobs.batch("shout", List.of(file("a"), file("b"), file("a"))).submit();
    jobs.await(batch, PATIENCE);

    assertThat(jobs.items(batch))
        .map(it -> Files.readString(it.as(Path.class)))
        .containsExactly("A", "B", "A");
  }

  @Test
  void textNeverBecomesAPath() throws Exception {
    String secret = file("secret").toString();
    String refusal = "not a file name";

    assertThatThrownBy(() -> run("shout", secret)).hasMessageContaining(refusal);
    assertThatThrownBy(() -> run("bind", Map.of("cover", file("a"), "pages", List.of(secret))))
        .hasMessageContaining(refusal);
    assertThatThrownBy(() -> run("echo", secret).as(Path.class)).hasMessageContaining(refusal);
  }

  @Test
  void fileNeverBecomesAText() throws Exception {
    Path file = file("a");
    String refusal = "Declare it as a Path";

    for (Object payload :
        List.of(
            Map.of("title", file),
            Map.of("pages", List.of("one", file)),
            Map.of("notes", Map.of("one", file)))) {
      assertThatThrownBy(() -> run("texts", payload)).hasMessageContaining(refusal);
    }
    var _ = run("texts", Map.of("title", file.toString(), "unknown", file));
  }

  @Test
  void missingFileAndFolderAreRefusedAtTheSubmission() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> jobs.submit("shout", folder.resolve("none")));
    assertThatIllegalArgumentException().isThrownBy(() -> jobs.submit("shout", folder));
  }

  @Test
  void fileTravelsLikeAPathAndNeverAsItsName() throws Exception {
    File original = file("a").toFile();

    assertThat(run("shout-file", original).as(File.class)).hasName("a.txt").hasContent("A");
    assertThatThrownBy(() -> run("shout-file", original.toString()))
        .hasMessageContaining("not a file name");
    assertThat(original).hasContent("a");
  }

  @Test
  void streamsAndResourcesAreRefusedWithAdvice() throws Exception {
    String advice = "use its Path";
    Path file = file("a");
    for (Object payload :
        List.of(InputStream.nullInputStream(), new Attached(new FileSystemResource(file)))) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> jobs.submit("echo", payload))
          .withMessageContaining(advice);
    }
    JobResult name = run("echo", file.toString());
    for (Class<?> type :
        List.of(FileInputStream.class, FileWriter.class, FileSystemResource.class)) {
      assertThatThrownBy(() -> name.as(type)).hasMessageContaining(advice);
    }
    assertThatThrownBy(() -> run("echo", Map.of("file", file.toString())).as(Attached.class))
        .hasMessageContaining(advice);
    assertThatThrownBy(() -> run("stream-result", "a")).hasMessageContaining(advice);
    assertThatThrownBy(
            () -> APPLICATIONS.start(List.of("grapevine.test=true"), StreamApplication.class))
        .hasStackTraceContaining(advice);
  }

  @Test
  void fileIsRefusedAsTheKeyOfAMap() throws Exception {
    String refusal = "cannot be the key";
    for (Object key : List.of(file("a"), file("a").toFile())) {
      assertThatThrownBy(() -> jobs.submit("echo", Map.of(key, 1))).hasMessageContaining(refusal);
    }
    assertThatThrownBy(() -> run("echo", Map.of("sizes", Map.of("a", 1))).as(Keyed.class))
        .hasMessageContaining(refusal);
  }

  @ParameterizedTest
  @CsvSource({"path-result, pom.xml", "path-child, pom.xml", "path-result, missing"})
  void relativePathFromAHandlerIsRefusedWithAdvice(String type, String path) {
    assertThatThrownBy(() -> run(type, path))
        .hasMessageContainingAll(path + " is relative", "job.folder()");
  }

  @Test
  void relativePathMayBeSubmitted() throws Exception {
    assertThat(run("locate", Path.of("pom.xml")).as(String.class)).endsWith("pom.xml");
  }

  @Test
  void fileThatGrowsBeforeItIsStoredIsNamed() throws Exception {
    Path file = Files.writeString(folder.resolve("growing"), "g".repeat(300_000));
    JobBuilder job = jobs.job("locate", file);
    Files.writeString(file, "g", StandardOpenOption.APPEND);

    assertThatThrownBy(job::submit).hasMessageContaining(file + " changed while");
  }

  @Test
  void savedFilesLieSideBySideAndOverwriteNothing() throws Exception {
    JobResult result =
        run("forward", new Mail("", List.of(), Map.of("a", file("a"), "b", file("b"))));
    Path edited =
        Files.writeString(requireNonNull(result.as(Mail.class, folder).named().get("a")), "edited");

    assertThat(edited.resolveSibling("b.txt")).hasContent("b");
    assertThat(result.as(Mail.class, folder).named().get("a")).hasContent("a");
    assertThat(edited).hasContent("edited");
  }

  private Path file(String text) throws IOException {
    return Files.writeString(folder.resolve(text + ".txt"), text);
  }

  private static JobResult run(String type, Object payload) throws Exception {
    return jobs.await(jobs.job(type, payload).maxAttempts(1).submit(), PATIENCE);
  }
}
