package io.grapevine.network;

import static io.grapevine.testing.JobSamples.blob;
import static io.grapevine.testing.JobSamples.files;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.readFiles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.files.BlobWriter;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.FileList;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.network.wire.WorkMessage;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * What a worker whose messages are written by hand can obtain from a requester, and has to send.
 */
class FileAccessTest {
  private static final AttemptId ATTEMPT = OutgoingFixture.attempt(1);
  private static final Blob INPUT = blob(200_000);

  /** The requester has this file for another job. */
  private static final Blob SECRET = blob(200_001);

  @AutoClose private final OutgoingFixture fixture = new OutgoingFixture();
  private final RawFiles worker = fixture.worker.files;
  private final RawWorkStream stream;
  private final WorkMessage.Award award;
  private final long ticket;

  FileAccessTest() throws Exception {
    fixture.folder.of(job(2)).add(files(SECRET));
    Content payload = fixture.folder.of(ATTEMPT.job()).add(files(INPUT));
    fixture.dial(ATTEMPT, payload);
    fixture.sendPayload(ATTEMPT, payload);
    stream = fixture.stream();
    award = (WorkMessage.Award) stream.read();
    stream.send(List.of(), RawWorkStream.NOTHING);
    ticket = ((WorkMessage.Payload) stream.read()).ticket();
  }

  @Test
  void ticketServesItsBlobFromEachOffsetThatItHas() throws IOException {
    for (long offset : new long[] {0, 1, INPUT.size() - 1, INPUT.size()}) {
      assertThat(worker.fetch(fixture.network, ticket, INPUT, offset))
          .isEqualTo(INPUT.bytes().slice(offset, INPUT.size()));
    }
    for (long offset : new long[] {-1, INPUT.size() + 1, Long.MAX_VALUE}) {
      assertThatIOException()
          .isThrownBy(() -> worker.fetch(fixture.network, ticket, INPUT, offset));
    }
  }

  @Test
  void ticketServesNoOtherPeerOrBlob() throws IOException {
    try (RawPeer other = new RawPeer()) {
      assertThatIOException()
          .isThrownBy(() -> other.files.fetch(fixture.network, ticket, INPUT, 0));
    }
    assertThatIOException().isThrownBy(() -> worker.fetch(fixture.network, ticket, SECRET, 0));
    assertThatIOException().isThrownBy(() -> worker.fetch(fixture.network, ticket + 2, INPUT, 0));
  }

  @Test
  void ticketEndsWithItsAttempt() {
    fixture.attempts.with(ATTEMPT, it -> it.abandon(AttemptEnd.CANCELLED));
    assertThatIOException().isThrownBy(() -> worker.fetch(fixture.network, ticket, INPUT, 0));
  }

  @Test
  void resultHasToBringEachFileThatThePayloadLacksAndNoOther() throws Exception {
    fixture.deliver(stream, award, files(INPUT, SECRET, Blob.EMPTY));
    worker.serve(SECRET);
    assertThat(readFiles(fixture.result(ATTEMPT))).containsExactly(INPUT, SECRET, Blob.EMPTY);
  }

  @ParameterizedTest
  @CsvSource({"true, 0", "true, 1", "true, 200001", "false, 0", "false, 200001"})
  void resultThatOnlyNamesADigestIsInvalid(boolean isSecret, int size) throws Exception {
    Blob forged = new Blob(Bytes.wrap(new byte[size]), (isSecret ? SECRET : INPUT).digest());
    fixture.deliver(stream, award, files(forged));
    if (size > 0) {
      worker.serve(forged);
    }

    assertThatThrownBy(() -> fixture.result(ATTEMPT))
        .hasMessageContainingAll("InvalidResultReceived", "does not match its announced digest");
    assertThat(SECRET.from(fixture.folder.of(job(2))).bytes().array())
        .isEqualTo(SECRET.bytes().array());
  }

  @Test
  void resultBringsBackAFileOfThePayloadThatHasVanished() throws Exception {
    Files.delete(fixture.folder.root().resolve(INPUT.digest().hex()));
    fixture.events.areFilesLost = true;
    fixture.deliver(stream, award, files(INPUT));
    worker.serve(INPUT);
    assertThat(readFiles(fixture.result(ATTEMPT))).containsExactly(INPUT);
  }

  @Test
  void resultWhoseListUnderstatesItsSizeIsInvalid() throws Exception {
    Content honest = files(INPUT);
    fixture.deliver(
        stream,
        award,
        Content.of(
            Content.JSON, honest.body(), new FileList(honest.files().text(), 1, Blob.Source.NONE)));
    assertThatThrownBy(() -> fixture.result(ATTEMPT)).hasMessageContaining("InvalidResultReceived");
  }

  @Test
  void resumedResultWithAWrongBeginningIsInvalid() throws Exception {
    BlobWriter begun = fixture.folder.of(ATTEMPT.job()).writer();
    begun.write(new byte[1_000]);
    fixture.attempts.results.keep(
        new Downloads.Wanted(fixture.worker.id(), SECRET.digest(), SECRET.size()), begun);

    fixture.deliver(stream, award, files(SECRET));
    worker.next().assertWants(SECRET, 1_000).send(SECRET.bytes().slice(1_000, SECRET.size()));

    assertThatThrownBy(() -> fixture.result(ATTEMPT)).hasMessageContaining("InvalidResultReceived");
  }

  @Test
  void resultThatIsLargerThanTheDiskWaitsAtItsWorker() throws Exception {
    fixture.deliver(stream, award, files(new Blob(Bytes.absent(1L << 45), SECRET.digest())));
    assertThatThrownBy(() -> fixture.result(ATTEMPT)).hasMessageContaining("hasSpace=false");
    assertThat(stream.read()).isEqualTo(new WorkMessage.Reset());
  }
}
