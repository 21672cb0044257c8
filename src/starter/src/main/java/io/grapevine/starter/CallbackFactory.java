package io.grapevine.starter;

import io.grapevine.coordination.CallbackAdmission;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.storage.backend.SqlBackend;

/**
 * Creates a peer's callback support. Only the standalone service defines this bean, because
 * callbacks are signed with its API keys.
 */
@FunctionalInterface
public interface CallbackFactory {
  CallbackAdmission create(SqlBackend backend, Swarm host, boolean isRequester);
}
