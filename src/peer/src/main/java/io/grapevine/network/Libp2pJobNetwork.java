package io.grapevine.network;

import io.grapevine.coordination.JobNetwork;
import io.grapevine.coordination.NetworkEvents;
import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.libp2p.host.PeerListener;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.BidMessage;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link JobNetwork} on libp2p. The caller owns the underlying network and closes it.
 */
public final class Libp2pJobNetwork implements JobNetwork {
  /** How long shutdown waits for the final messages of attempts to be written. */
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);

  private final PeerNetwork network;
  private final NetworkConfig config;
  private final NetworkObserver observer;
  private final JobTracing tracing;
  private volatile @Nullable Parts parts;

  /** The components that {@link #start} creates. */
  private record Parts(
      BidReceiver bidReceiver,
      BidSenders bidSenders,
      OutgoingAttempts outgoing,
      IncomingAttempts incoming,
      AttemptChecks checks,
      GossipPublisher publisher) {}

  /**
   * Creates the job network without starting it.
   *
   * @param tracing the source of the trace context that is sent with payloads
   */
  public Libp2pJobNetwork(
      PeerNetwork network, NetworkConfig config, NetworkObserver observer, JobTracing tracing) {
    this.network = network;
    this.config = config;
    this.observer = observer;
    this.tracing = tracing;
  }

  @Override
  public PeerId self() {
    return network.host().peerId();
  }

  @Override
  public void start(Set<WorkType> workTypes, NetworkEvents events) {
    Set<WorkType> ownTypes = Set.copyOf(workTypes);
    NetworkContext context = new NetworkContext(network, config, events, observer, tracing);
    for (WorkType type : ownTypes) {
      network.discovery().ifPresent(discovery -> discovery.want(Topics.offers(type)));
    }
    FileServer files = new FileServer(context);
    IncomingAttempts incoming = new IncomingAttempts(context, files);
    Parts started =
        new Parts(
            new BidReceiver(context),
            new BidSenders(network.host(), observer),
            new OutgoingAttempts(
                context,
                files,
                (worker, limit) ->
                    worker.equals(self())
                        ? incoming.openLocal()
                        : new WorkLink.Remote(
                            network.host().open(worker, List.of(Topics.WORK_PROTOCOL), limit))),
            incoming,
            new AttemptChecks(context),
            new GossipPublisher(context, ownTypes));
    parts = started;
    network
        .host()
        .addListener(
            new PeerListener() {
              @Override
              public void peerConnected(PeerId peer) {
                config.permissions().connected();
                events.connectionChanged(peer, true);
              }

              @Override
              public void peerDisconnected(PeerId peer) {
                events.connectionChanged(peer, false);
              }
            });
    started.bidReceiver().start();
    files.start();
    incoming.start();
    started.checks().start();
    new GossipSubscriber(context).start(ownTypes);
  }

  private Parts parts() {
    Parts started = parts;
    if (started == null) {
      throw new IllegalStateException("the network was not started");
    }
    return started;
  }

  @Override
  public void send(SchedulerEffect.ToNetwork effect) {
    OutgoingAttempts outgoing = parts().outgoing();
    switch (effect) {
      case SchedulerEffect.PublishOffer(var offer) -> {
        parts().bidReceiver().offered(offer);
        parts().publisher().publish(offer);
      }
      case SchedulerEffect.Publish(var outcome) -> parts().publisher().publish(outcome);
      case SchedulerEffect.Dial award -> outgoing.dial(award);
      case SchedulerEffect.SendPayload(var id, var payload) ->
          outgoing.with(id, it -> it.sendPayload(payload, tracing.ofAttempt(id).orElse(null)));
      case SchedulerEffect.AbandonAttempt(var id, var reason) ->
          outgoing.with(id, it -> it.abandon(reason));
      case SchedulerEffect.AcknowledgeResult(var id) ->
          outgoing.with(id, OutgoingAttempt::acknowledge);
      case SchedulerEffect.Detach(var job) -> outgoing.detach(job);
    }
  }

  @Override
  public void send(WorkerEffect.ToRequester effect) {
    IncomingAttempts incoming = parts().incoming();
    switch (effect) {
      case WorkerEffect.SendBid(var to, var bid) -> answerOffer(to, new BidMessage.Placed(bid));
      case WorkerEffect.SendRefusal(var to, var refusal) ->
          answerOffer(to, new BidMessage.Refused(refusal));
      case WorkerEffect.ConfirmAward(var to, var needsPayload) ->
          incoming.confirm(to, needsPayload);
      case WorkerEffect.DeclineAward(var to, var reason, var detail) ->
          incoming.with(to, attempt -> attempt.decline(reason, detail));
      case WorkerEffect.AnnounceStop it ->
          incoming.with(it.assignment(), IncomingAttempt::announceStop);
      case WorkerEffect.SendHeartbeat(var to, var progress) ->
          incoming.with(to, attempt -> attempt.sendHeartbeat(progress));
      case WorkerEffect.CheckAttempt(var attempt) ->
          parts().checks().check(attempt, incoming.holderOf(attempt));
      case WorkerEffect.SendResult result ->
          incoming.with(result.assignment(), attempt -> attempt.sendResult(result));
      case WorkerEffect.SendFailure(var to, var failure, var started, var slotFor) ->
          incoming.with(to, attempt -> attempt.sendFailure(failure, started, slotFor));
    }
  }

  @Override
  public void announce(Announcement announcement) {
    parts().publisher().publish(announcement);
  }

  /** Sends a bid or refusal. If this peer is the requester, it is delivered without a stream. */
  private void answerOffer(PeerId peer, BidMessage message) {
    if (peer.equals(self())) {
      parts().bidReceiver().receive(peer, message);
    } else {
      parts().bidSenders().send(peer, message);
    }
  }

  @Override
  public void log(Assignment assignment, String text) {
    parts().incoming().log(assignment, text);
  }

  @Override
  public void runs(Assignment assignment, String codeVersion) {
    parts().incoming().runs(assignment, codeVersion);
  }

  @Override
  public NetworkSnapshot view() {
    return network.view();
  }

  @Override
  public void close() {
    config.permissions().close();
    Parts started = parts;
    if (started != null) {
      started.publisher().close();
      long deadline = System.nanoTime() + CLOSE_LIMIT.toNanos();
      started.outgoing().close(deadline);
      started.incoming().close(deadline);
      started.bidSenders().close();
    }
  }
}
