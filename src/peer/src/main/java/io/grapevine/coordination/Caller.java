package io.grapevine.coordination;

import io.grapevine.job.Client;
import io.grapevine.job.JobSpec;
import java.util.Collections;
import java.util.HashSet;
import java.util.Set;

/**
 * The client that makes a call, and the access rule for jobs. A job or batch is accessible to its
 * submitter, to the readers that it names, and to the administrators of its peer. The rule applies
 * to cancelling, and to reading anything beyond the public outcome.
 *
 * @param names what the client is known as. A forwarded call can have two: one at the peer that
 *     forwards it, and one at this peer.
 * @param isAdministrator whether the client is an administrator of this peer
 */
public record Caller(Set<Client> names, boolean isAdministrator) {
  /** May use every job. */
  public static final Caller ADMINISTRATOR = new Caller(Set.of(), true);

  public Caller {
    names = Set.copyOf(names);
  }

  /** Returns a client of this peer without administrator rights. */
  public static Caller local(String name) {
    return new Caller(Set.of(Client.local(name)), false);
  }

  /** Whether the client may read, follow and cancel the job. */
  public boolean mayUse(JobSpec job) {
    return isAdministrator || !Collections.disjoint(names, clientsOf(job));
  }

  /** Whether the client may also send input to the job. Its readers may not. */
  public boolean mayDirect(JobSpec job) {
    return isAdministrator || names.contains(Client.local(job.client()));
  }

  /** The clients that may use a job without being administrators. */
  public static Set<Client> clientsOf(JobSpec job) {
    Set<Client> clients = new HashSet<>();
    clients.add(Client.local(job.client()));
    if (job.options().readers() != null) {
      clients.addAll(job.options().readers());
    }
    return clients;
  }
}
