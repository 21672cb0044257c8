package io.grapevine.starter;

import io.grapevine.coordination.CallbackAdmission;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.storage.jobs.SqlBackend;

/** Gives a peer its callbacks. Only the service has this bean, since its API keys sign them. */
@FunctionalInterface
public interface CallbackFactory {
  CallbackAdmission create(SqlBackend backend, Swarm host, boolean isRequester);
}
