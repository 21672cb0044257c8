package io.grapevine.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.BlobWriter;
import io.grapevine.files.FileFolder;
import io.grapevine.job.data.Blob;
import io.grapevine.network.Downloads.Wanted;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.PeerSettings;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class DownloadsTest {
  private static final Blob WHOLE = JobSamples.blob(400_000);
  private final Downloads downloads = new Downloads();
  private final FileFolder.Scope scope = PeerSettings.folder().of(JobSamples.job(1));

  @Test
  void blobContinuesAfterEachCut() throws IOException {
    for (long end : new long[] {1, 200_000, WHOLE.size()}) {
      cut(from(1), end);
      assertThat(downloads.remaining(from(1))).isEqualTo(WHOLE.size() - end);
    }
    assertThat(downloads.resume(from(1), scope).finish().bytes().array())
        .isEqualTo(WHOLE.bytes().array());
    assertThat(downloads.remaining(from(1))).isEqualTo(WHOLE.size());
  }

  @Test
  void blobIsClaimedByOneFetchAtATime() throws InterruptedException {
    List<Wanted> both = List.of(from(1), from(2));
    List<Wanted> first = downloads.claim(List.of(from(1)));
    assertThat(downloads.claim(both)).containsExactly(from(2));
    downloads.release(first);
    assertThat(downloads.claim(both)).containsExactly(from(1));
  }

  @Test
  void partialDownloadIsNotResumedFromAnotherSender() throws IOException {
    cut(from(1), 1_000);
    assertThat(downloads.resume(from(2), scope).size()).isZero();
  }

  @Test
  void oldestPartialDownloadIsDiscardedAboveTheLimit() throws IOException {
    for (int sender = 0; sender <= 32; sender++) {
      cut(from(sender), 1_000);
    }
    assertThat(downloads.resume(from(0), scope).size()).isZero();
    assertThat(downloads.resume(from(1), scope).size()).isEqualTo(1_000);
  }

  private static Wanted from(int sender) {
    return new Wanted(JobSamples.peer(sender), WHOLE.digest(), WHOLE.size());
  }

  private void cut(Wanted key, long end) throws IOException {
    BlobWriter writer = downloads.resume(key, scope);
    writer.write(WHOLE.bytes().slice(writer.size(), end).array());
    downloads.keep(key, writer);
  }
}
