package io.grapevine.run.channel.stream;

import io.grapevine.job.AttemptId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.channel.ChannelHandler;
import io.grapevine.run.channel.ChannelRegistry;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.channel.JobChannels;
import io.grapevine.work.JobContext;
import io.grapevine.work.runner.HandlerRunner;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/** The channels of all attempts that run on one worker. Thread-safe. */
final class WorkerChannels implements ChannelRegistry, JobChannels.Server {
  private final HandlerRunner runner;

  /** The key is the end of an attempt, which identifies the attempt for as long as it runs. */
  private final Map<CompletionStage<Void>, AttemptChannels> attempts = new ConcurrentHashMap<>();

  WorkerChannels(HandlerRunner runner) {
    this.runner = runner;
  }

  @Override
  public void serve(JobContext job, String kind, ChannelHandler handler) {
    if (job.share().isEmpty()) {
      find(job.requester(), job.attempt()).ifPresent(channels -> channels.offer(kind, handler));
    }
  }

  @Override
  public void serve(PeerId requester, AttemptId attempt, JobChannel channel) throws IOException {
    find(requester, attempt).orElseThrow(AttemptChannels::ended).serve(channel);
  }

  private Optional<AttemptChannels> find(PeerId requester, AttemptId attempt) {
    return runner.endOf(requester, attempt).map(this::channelsUntil);
  }

  /** Either the handler or a client that is early can be the first to ask for the channels. */
  private AttemptChannels channelsUntil(CompletionStage<Void> end) {
    AttemptChannels created = new AttemptChannels();
    AttemptChannels known = attempts.putIfAbsent(end, created);
    if (known != null) {
      return known;
    }
    var _ =
        end.thenRun(
            () -> {
              attempts.remove(end);
              created.end();
            });
    return created;
  }
}
