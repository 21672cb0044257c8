package io.grapevine.coordination;

import io.grapevine.job.JobSpec;
import org.jspecify.annotations.Nullable;

/**
 * The client that makes a call, and the access rule for jobs. A job or batch is accessible to its
 * submitter and to the administrators of its peer. The rule applies to all changes, and to reading
 * anything beyond the public outcome.
 *
 * @param name the client's name, or null if it is anonymous or an administrator
 * @param isAdministrator whether the client is an administrator of this peer
 */
public record Caller(@Nullable String name, boolean isAdministrator) {
  /** A caller with access to every job. */
  public static final Caller ADMINISTRATOR = new Caller(null, true);

  /** A caller with access to no job. */
  public static final Caller ANONYMOUS = new Caller(null, false);

  /** Returns a client of this peer without administrator rights. */
  public static Caller named(String name) {
    return new Caller(name, false);
  }

  /** Whether the client may read and change the job. */
  public boolean mayUse(JobSpec job) {
    return mayUseJobsOf(job.client());
  }

  /** Whether the client may read and change the jobs that the given client has submitted. */
  public boolean mayUseJobsOf(String submitter) {
    return isAdministrator || submitter.equals(name);
  }
}
