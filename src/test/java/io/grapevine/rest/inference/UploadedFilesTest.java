package io.grapevine.rest.inference;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.grapevine.rest.inference.UploadedFiles.Upload;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.testing.JobSamples;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UploadedFilesTest {
  @TempDir private Path directory;
  private UploadedFiles files;

  @BeforeEach
  void open() {
    files = new UploadedFiles(directory.resolve("uploads"));
  }

  @AfterEach
  void close() {
    files.close();
  }

  private Upload store(int number) throws IOException {
    return files.store(
        JobSamples.job(number), "a.jsonl", new ByteArrayInputStream("{}".getBytes(UTF_8)));
  }

  @Test
  void filesAreRemovedAfterADay() throws IOException {
    Upload old = store(1);
    Path cutShort = Files.createFile(directory.resolve("uploads/unfinished-x"));
    FileTime yesterday =
        FileTime.from(Instant.now().minus(UploadedFiles.KEPT_FOR).minus(Duration.ofMinutes(1)));
    Files.setLastModifiedTime(old.path(), yesterday);
    Files.setLastModifiedTime(cutShort, yesterday);

    Upload latest = store(2);

    assertThat(files.list()).containsExactly(latest);
    assertThat(cutShort).doesNotExist();
  }

  @Test
  void uploadThatBreaksOffLeavesNothing() throws IOException {
    InputStream broken = InputStream.nullInputStream();
    broken.close();
    assertThatIOException().isThrownBy(() -> files.store(JobSamples.job(1), "a", broken));
    assertThat(directory.resolve("uploads")).isEmptyDirectory();
  }

  @Test
  void diskThatCannotBeWrittenIsATemporaryProblem() throws IOException {
    Files.createFile(directory.resolve("uploads"));

    assertThatExceptionOfType(ProblemException.class)
        .isThrownBy(() -> store(1))
        .extracting(ProblemException::type)
        .isEqualTo(ProblemType.STORAGE_UNAVAILABLE);
  }
}
