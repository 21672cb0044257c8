package io.grapevine.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.data.Bytes;
import io.grapevine.testing.JobSamples;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DownloadsTest {
  private static final int SIZE = 400_000;

  private final byte[] whole = new byte[SIZE];
  private final Downloads downloads = new Downloads(Networks.CONFIG.spool());

  DownloadsTest() {
    new Random(1).nextBytes(whole);
  }

  @Test
  void contentContinuesAfterEachCut() throws IOException {
    for (int end : new int[] {1, 200_000, SIZE - 1}) {
      cut(1, end);
      assertThat(rest(1).offset()).isEqualTo(end);
    }
    assertThat(read(rest(1), SIZE).stream()).hasBinaryContent(whole);
    assertThat(rest(1).offset()).isZero();
  }

  @Test
  void bytesOfTwoOverlappingStreamsAreKeptOnce() throws IOException {
    cut(1, 1_000);
    Downloads.Rest successor = rest(1);
    cut(1, 200_000);
    assertThat(read(successor, SIZE).stream()).hasBinaryContent(whole);
  }

  @Test
  void beginningBelongsToOneSenderJobAndContent() {
    cut(1, 1_000);
    assertThat(rest(2).offset()).isZero();
    assertThat(downloads.restOf(JobSamples.peer(2), JobSamples.job(1), "content").offset())
        .isZero();
    assertThat(downloads.restOf(JobSamples.peer(1), JobSamples.job(1), "other").offset()).isZero();
  }

  @Test
  void oldestOfTooManyBrokenDownloadsBeginsAnew() throws IOException {
    cut(0, 1_000);
    Downloads.Rest stale = rest(0);
    for (int job = 1; job <= 32; job++) {
      cut(job, 1_000);
    }
    assertThatThrownBy(() -> read(stale, SIZE)).hasMessageContaining("is gone");
    assertThat(read(rest(0), SIZE).stream()).hasBinaryContent(whole);
  }

  private Downloads.Rest rest(int job) {
    return downloads.restOf(JobSamples.peer(1), JobSamples.job(job), "content");
  }

  private void cut(int job, int end) {
    assertThatThrownBy(() -> read(rest(job), end)).isInstanceOf(IOException.class);
  }

  /** Reads from a stream that breaks at this position. */
  private Bytes read(Downloads.Rest rest, int end) throws IOException {
    InputStream broken = InputStream.nullInputStream();
    broken.close();
    int from = (int) rest.offset();
    return rest.read(
        new SequenceInputStream(new ByteArrayInputStream(whole, from, end - from), broken),
        SIZE - from);
  }
}
