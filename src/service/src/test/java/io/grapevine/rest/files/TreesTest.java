package io.grapevine.rest.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.rest.RestTest;
import io.grapevine.testing.FakeFiles;
import java.io.ByteArrayInputStream;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import tools.jackson.databind.JsonNode;

class TreesTest extends RestTest {
  private static final String TREES = "/api/v1/trees";

  @Autowired private FakeFiles files;

  @Test
  void plainFilesBecomeATreeThatIsListedInPages() throws Exception {
    String first = add("path=src/a.py", "print(1)");
    String both = add("path=run&executable=true&base=" + first, "#!/bin/sh");

    JsonNode page = json(get(TREES + "/" + both + "?limit=2"));
    JsonNode rest = json(get(TREES + "/" + both + "?cursor=" + page.path("nextCursor").asString()));

    assertThat(page.findValuesAsString("type")).containsExactly("FILE", "FOLDER");
    assertThat(rest.findValuesAsString("path")).containsExactly("src/a.py");
    assertThat(rest.path("nextCursor").isNull()).isTrue();
    assertThat(add("path=src/a.py", "print(1)")).as("salted").isNotEqualTo(first);
    problem(upload(TREES + "?path=../a", "x"), 400, "invalid-request", "Invalid request");
  }

  @Test
  void fileIsSavedAndNeverShownAsAPage() throws Exception {
    String tree = add("path=x.html", "<script>");

    HttpResponse<String> file = get(TREES + "/" + tree + "/file?path=x.html");

    assertThat(file.body()).isEqualTo("<script>");
    assertThat(header(file, "Content-Type")).isEqualTo("application/octet-stream");
    assertThat(header(file, "Content-Disposition")).startsWith("attachment");
    assertThat(header(file, "Content-Security-Policy")).startsWith("sandbox");
  }

  @Test
  void rangeOfALargeFileCrossesItsBlocks() throws Exception {
    String tree = add("path=f", "a".repeat(BlobId.BLOCK_SIZE) + "bcd");
    String file = TREES + "/" + tree + "/file?path=f";

    HttpResponse<String> part = get(file, "Range", "bytes=4194302-4194305");

    assertThat(part.statusCode()).isEqualTo(206);
    assertThat(part.body()).isEqualTo("aabc");
    assertThat(get(file, "Range", "bytes=4194307-").statusCode()).isEqualTo(416);
  }

  @Test
  void guessedFileLooksLikeOneThatIsNotHere() throws Exception {
    add("path=pin", "1234");

    assertThat(problem(get(TREES + "/" + id("1234")), 404, "not-found", "Not found").get("detail"))
        .isEqualTo(
            problem(get(TREES + "/" + id("4321")), 404, "not-found", "Not found").get("detail"));
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void archiveOfAFolderIsReadByTar(@TempDir Path folder) throws Exception {
    BlockStore store = files.store();
    BlobId content = Blobs.write(store, new ByteArrayInputStream("echo".getBytes(UTF_8)));
    String name = "long/".repeat(30) + "tool";
    Tree.Entry tool = new Tree.Entry(name, Tree.Type.FILE, 0755, 5_000_000_000L, content, null);
    BlobId tree = Tree.of(List.of(tool, Tree.Entry.link("link", name))).under("files").write(store);
    Path archive = folder.resolve("files.tar");

    CLIENT.send(
        to(TREES + "/" + tree + "/archive?path=files").build(), BodyHandlers.ofFile(archive));

    Process tar = new ProcessBuilder("tar", "-xf", "files.tar").directory(folder.toFile()).start();
    assertThat(tar.waitFor()).isZero();
    assertThat(folder.resolve("link")).isSymbolicLink().isExecutable().hasContent("echo");
    assertThat(Files.getLastModifiedTime(folder.resolve(name)).toMillis()).isEqualTo(5000);
  }

  private static BlobId id(String content) {
    return new BlobId(Digest.of(content.getBytes(UTF_8)), content.length());
  }

  private String add(String query, String content) throws Exception {
    return json(upload(TREES + "?" + query, content)).required("id").asString();
  }

  private HttpResponse<String> upload(String path, String body) throws Exception {
    return send(
        to(path)
            .header("Content-Type", "application/octet-stream")
            .POST(BodyPublishers.ofString(body)));
  }
}
