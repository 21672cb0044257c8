package io.grapevine.work.runner;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobRunner.RunListener;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.Progress;
import io.grapevine.job.Usage;
import io.grapevine.job.batch.ItemResult;
import io.grapevine.job.data.Bytes;
import io.grapevine.testing.PeerSettings;
import io.grapevine.work.Runs;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ShareLinesTest implements RunListener {
  private final BlockingQueue<Piece> sent = new LinkedBlockingQueue<>();

  private record Piece(long position, String text) {}

  @Test
  void linesAreSentAgainOnANewStream() throws Exception {
    var start =
        new StartRun(
            Runs.assignment(1), TestHandler.TYPE, Runs.json("7"), Duration.ofHours(1), null, 1);
    var first = new Piece(0, "{\"item\":1,\"result\":7}\n");
    try (var timer = Executors.newSingleThreadScheduledExecutor();
        var spool = PeerSettings.spool().open()) {
      HandlerRun run = new HandlerRun(start, this, timer, RunnerConfig.of(PeerSettings.spool()));
      ShareLines lines = new ShareLines(run, spool);
      lines.add(ItemResult.succeeded(1, start.payload()));
      lines.startSending();
      assertThat(sent.poll(1, TimeUnit.MINUTES)).isEqualTo(first);

      run.reconnected();

      assertThat(sent.poll(1, TimeUnit.MINUTES)).isEqualTo(first);
      lines.stopSending();
    }
  }

  @Override
  public void written(Assignment assignment, String mediaType, long position, Bytes piece) {
    sent.add(new Piece(position, piece.text()));
  }

  @Override
  public void progressed(Assignment assignment, Progress progress) {}

  @Override
  public void completed(Assignment assignment, Content result, Usage usage) {}

  @Override
  public void failed(Assignment assignment, Failure failure) {}
}
