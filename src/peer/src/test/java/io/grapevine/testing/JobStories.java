package io.grapevine.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Lets jobs of the fake service go through typical stories. */
public final class JobStories {
  public static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");

  private JobStories() {}

  /** Worker 1 was chosen, and worker 2 considered. */
  public static List<ScoredBid> bids(int chosen) {
    return List.of(bid(chosen, 0), bid(chosen == 2 ? 1 : 2, 1));
  }

  private static ScoredBid bid(int worker, int running) {
    return new ScoredBid(
        Peers.numbered(worker),
        1,
        Duration.ofMillis(500L * worker),
        new Load(running, 1, 4, 0.5, 0.25),
        ScoredBid.Standing.SLOT_RESERVED,
        JobSamples.SLOT_ORIGIN.bid());
  }

  /** The offer has reached three workers, and the first one has the job. */
  public static void start(FakeCoordinationService service, Job job) {
    service.happens(new JobEvent.OfferAnnounced(job.id(), NOW, 1, 3));
    award(service, job, 1);
  }

  public static void award(FakeCoordinationService service, Job job, int worker) {
    JobEvent.Awarded awarded = awarded(job, worker);
    service.happens(awarded);
    service.happens(new JobEvent.AttemptStarted(job.id(), NOW, awarded.attempt(), true));
  }

  public static JobEvent.Awarded awarded(Job job, int worker) {
    return new JobEvent.Awarded(
        job.id(),
        NOW,
        new AttemptId(job.id(), worker),
        Peers.numbered(worker),
        ReservationId.NONE,
        JobSamples.TOKEN,
        JobSamples.SLOT_ORIGIN,
        bids(worker),
        false,
        null);
  }

  public static void failOver(FakeCoordinationService service, Job job) {
    service.happens(
        new JobEvent.AttemptEnded(
            job.id(),
            NOW,
            new AttemptId(job.id(), 1),
            AttemptEnd.CONNECTION_LOST,
            "connection reset",
            null));
    award(service, job, 2);
  }

  public static void succeed(
      FakeCoordinationService service, Job job, String mediaType, String result) {
    start(service, job);
    deliver(service, job, 1, mediaType, result);
  }

  public static void deliver(
      FakeCoordinationService service, Job job, int worker, String mediaType, String result) {
    Content content = Content.of(mediaType, result.getBytes(UTF_8));
    AttemptId attempt = new AttemptId(job.id(), worker);
    service.deliver(job.id(), content);
    service.happens(
        new JobEvent.AttemptEnded(job.id(), NOW, attempt, AttemptEnd.SUCCEEDED, "", null));
    service.happens(
        new JobEvent.Concluded(job.id(), NOW, succeeded(job, attempt, worker, content)));
  }

  public static Outcome succeeded(Job job, AttemptId attempt, int worker, Content content) {
    PeerId peer = Peers.numbered(worker);
    Receipt receipt =
        new Receipt(
            attempt,
            Peers.SELF,
            peer,
            content.digest(),
            new Usage(Duration.ofMillis(12), job.spec().payload().size(), content.size()),
            Bytes.wrap(new byte[] {1, 2, 3}));
    return new Outcome(
        job.id(), job.spec().type(), JobStatus.SUCCEEDED, Peers.SELF, peer, worker, null, receipt);
  }

  /** The only worker that knows the type refused. */
  public static void refuse(FakeCoordinationService service, Job job) {
    service.happens(
        new JobEvent.BidRefused(
            job.id(),
            NOW,
            new Refusal(1, Peers.numbered(3), RefusalReason.UNSUITABLE, "gpu is no here")));
    fail(service, job);
  }

  /** No worker answered. */
  public static void fail(FakeCoordinationService service, Job job) {
    service.happens(new JobEvent.Concluded(job.id(), NOW, refused(job)));
  }

  public static Outcome refused(Job job) {
    return unsuccessful(
        job, JobStatus.REFUSED, Failure.transientFailure(FailureCode.NO_WORKERS, "start a worker"));
  }

  public static Outcome cancelled(Job job) {
    return unsuccessful(
        job, JobStatus.CANCELLED, Failure.permanent(FailureCode.CANCELLED, "changed my mind"));
  }

  private static Outcome unsuccessful(Job job, JobStatus status, Failure why) {
    return new Outcome(job.id(), job.spec().type(), status, Peers.SELF, null, 0, why, null);
  }
}
