package io.grapevine.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.JobId;
import io.grapevine.job.message.Announcement;
import io.grapevine.starter.Peer;
import io.grapevine.work.RunningCode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.sound.sampled.AudioFileFormat;
import javax.sound.sampled.AudioFormat;
import javax.sound.sampled.AudioInputStream;
import javax.sound.sampled.AudioSystem;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.test.util.ReflectionTestUtils;

/** Uploads, previews and versions of code, in a real browser. */
class FilesPageIT extends PageFixture {
  private static final String SCHEMA =
      """
      {"type": "object", "required": ["sound"], "properties": {
        "sound": {"type": "string", "format": "path"},
        "logo": {"anyOf": [{"type": "string", "format": "binary"}, {"type": "null"}]},
        "pages": {"type": "array", "items": {"type": "string", "format": "file-path"}},
        "width": {"type": "integer"}}}
      """;

  private static final String OPTIONS =
      """
      {"type": "object", "properties": {
        "notify": {"type": "boolean"},
        "urgent": {"type": "boolean"},
        "draft": {"type": "boolean", "default": true},
        "prefix": {"type": "string", "default": "Re:"},
        "price": {"type": "number"},
        "newline": {"type": "string", "default": "\\r\\n"}}}
      """;

  @TempDir private static Path folder;

  /** The garage-pc asks for a login, and the studio does not. */
  @BeforeAll
  static void restartWorkersWithFileParameters() throws IOException {
    String url = "http://127.0.0.1:" + work.getAddress().getPort() + "/";
    for (String name : List.of("garage-pc", "studio")) {
      peer(name).close();
      start(
          name,
          0,
          "requester,worker",
          "--grapevine.http.endpoints.dub.url=" + url,
          "--grapevine.http.endpoints.dub.payload-schema=" + SCHEMA,
          "--grapevine.http.endpoints.dub.enforce-schema=false",
          "--grapevine.http.endpoints.mail.url=" + url,
          "--grapevine.http.endpoints.mail.payload-schema=" + OPTIONS,
          "--grapevine.http.endpoints.play.url=" + url,
          "--grapevine.http.endpoints.play.enforce-schema=false",
          "--grapevine.http.endpoints.play.payload-schema={\"format\": \"binary\"}",
          "--grapevine.worker.attributes.code-version=" + (name.equals("studio") ? "v2" : "v1"));
    }
    var format = new AudioFormat(8000, 16, 1, true, false);
    var second = new AudioInputStream(new ByteArrayInputStream(new byte[16_000]), format, 8000);
    AudioSystem.write(second, AudioFileFormat.Type.WAVE, folder.resolve("take 1.wav").toFile());
  }

  @Test
  void formSendsItsFilesAndACopyKeepsThem() throws IOException {
    browser.open(loginLink(KEY));
    browser.click("New job");
    browser.select("#type", "dub");
    browser.choose("#field-sound", folder.resolve("take 1.wav"));
    browser.choose("#field-pages", Files.writeString(folder.resolve("a.svg"), "<svg/>"));
    browser.fill("width", "640");
    browser.click("Submit");

    browser.see("{ \"sound\": \"@take 1.wav\", \"pages\": [ \"@a.svg\" ], \"width\": 640 }");
    assertOnlyTheSoundPlays();
    List<String> files = storedFiles("garage-pc");

    browser.click("Edit a copy");
    browser.see("From the original: take 1.wav");
    browser.fill("width", "320");
    browser.click("Submit");

    browser.see("\"width\": 320");
    assertThat(storedFiles("garage-pc")).hasSize(2).isEqualTo(files);
  }

  @Test
  void formSendsExactlyWhatItShows() {
    browser.open(page("studio") + "#/new?type=mail");
    browser.select("#field-notify", "1");
    browser.script("document.getElementById('field-prefix').value = ''");
    browser.fill("price", "1234567890123456.789");
    browser.click("Submit");

    browser.see(
        "{ \"notify\": false, \"draft\": true, \"prefix\": \"\", \"price\": 1234567890123456.789"
            + ", \"newline\": \"\\r\\n\" }");
  }

  @Test
  void loneFileKeepsItsNameAndHasAPlainLinkWithoutALogin() {
    browser.open(page("studio") + "#/new?type=play");
    browser.choose("#file", folder.resolve("take 1.wav"));
    browser.click("Submit");

    browser.see("play: take 1.wav");
    assertOnlyTheSoundPlays();
    assertThat(browser.textOf("a[download='take 1.wav'][href$='/payload']")).isEqualTo("Download");
    List<String> files = storedFiles("studio");

    browser.click("Edit a copy");
    browser.click("Submit");

    browser.see("play: take 1.wav");
    assertThat(storedFiles("studio")).hasSize(1).isEqualTo(files);
  }

  @Test
  void machinesShowTheirTypesDifferingVersionsAndAFailedReload() {
    browser.open(page("laptop"));

    browser.see("run different code: v1 on garage-pc; v2 on studio.");
    assertThat(browser.textOf(".card .types")).contains("transcribe");

    RunningCode.report("v0", "SyntaxError");
    try {
      browser.see("A reload failed, so it runs older code: SyntaxError");
    } finally {
      // The report applies to all peers of this JVM.
      ReflectionTestUtils.setField(RunningCode.class, "reported", Announcement.Code.NONE);
    }
  }

  private static void assertOnlyTheSoundPlays() {
    String durations =
        "return [...document.querySelectorAll('.file > :not(.actions)')].map(it => it.duration)";
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(browser.script(durations)).isEqualTo("[1]"));
  }

  private static List<String> storedFiles(String machine) {
    JobId id = JobId.parse(browser.address().replaceFirst(".*/", "")).orElseThrow();
    Peer peer = peer(machine).getBean(Peer.class);
    return peer.coordination().payload(id).orElseThrow().files().stream()
        .map(it -> it.place() + it.name() + it.mediaType() + it.blob().digest())
        .toList();
  }
}
