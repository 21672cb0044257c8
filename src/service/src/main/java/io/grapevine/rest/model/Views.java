package io.grapevine.rest.model;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.Job;
import io.grapevine.libp2p.peer.PeerId;
import org.jspecify.annotations.Nullable;

/** Helpers that several views use. */
public final class Views {

  private Views() {}

  /** Returns the name that a peer has announced, or null if it is unknown. */
  static @Nullable String name(PeerNames names, @Nullable PeerId peer) {
    return peer == null ? null : names.find(peer).orElse(null);
  }

  /**
   * Returns a worker's name. Also looks in the store, since the worker may be known only to the
   * requester that ran the job.
   */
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

  /** Returns {@code value.toString()}, or null if the value is null. */
  public static @Nullable String text(@Nullable Object value) {
    return value == null ? null : value.toString();
  }
}
