package io.grapevine.rest.model;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.Job;
import io.grapevine.libp2p.peer.PeerId;
import org.jspecify.annotations.Nullable;

/** Helpers that several views use. */
public final class Views {

  private Views() {}

  /** What a peer calls itself, if that is known. */
  static @Nullable String name(PeerNames names, @Nullable PeerId peer) {
    return peer == null ? null : names.find(peer).orElse(null);
  }

  /** The name of a job's worker, which may be known only to the requester that has run the job. */
  static @Nullable String workerName(PeerNames names, @Nullable PeerId worker) {
    return worker == null ? null : names.lookUp(worker).orElse(null);
  }

  /** Replaces the abbreviated peer ids in a failure text with machine names. */
  static String withNames(PeerNames names, Job job, String detail) {
    String text = detail;
    for (Job.Attempt attempt : job.attempts()) {
      PeerId worker = attempt.worker();
      String end = "…" + worker.toShortString();
      text = names.find(worker).isEmpty() ? text : text.replace(end, names.label(worker));
    }
    return text;
  }

  /** A peer, a time or the cursor of a page as text. */
  public static @Nullable String text(@Nullable Object value) {
    return value == null ? null : value.toString();
  }
}
