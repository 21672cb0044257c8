package io.grapevine.starter.settings;

import io.grapevine.job.WorkType;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Name and roles of this peer.
 *
 * @param name name of this machine in API responses, the dashboard and logs, 1 to 63 printable
 *     ASCII characters; defaults to the host name
 * @param roles what this peer does: requester (accepts jobs over HTTP), worker, or both. Every
 *     instance of an application is a requester, and setting only requester disables its handlers
 * @param meteredTypes work types that always get their own label in the meters, even while no
 *     worker offers them
 * @param enabled whether the starter is enabled; if false, an application gets none of its beans
 * @param test whether an application gets a private, temporary peer for tests, which ignores the
 *     storage, identity and network settings
 * @param mapper name of the JsonMapper bean that an embedded peer uses for payloads; defaults to
 *     the application's primary mapper
 * @param captureLogs whether an application's log output from within a handler is copied to the
 *     job's log
 */
@ConfigurationProperties("grapevine")
public record PeerProperties(
    @Matches(
            regexp = "[!-~]([ -~]{0,61}[!-~])?",
            message =
                "must be 1 to 63 printable ASCII characters, with no leading or trailing space")
        @Nullable String name,
    @DefaultValue({"requester", "worker"}) Set<Role> roles,
    @DefaultValue Set<WorkType> meteredTypes,
    @DefaultValue("true") boolean enabled,
    @DefaultValue("false") boolean test,
    @Nullable String mapper,
    @DefaultValue("true") boolean captureLogs) {

  public PeerProperties {
    if (roles.isEmpty()) {
      throw new IllegalArgumentException("grapevine.roles must be requester, worker, or both");
    }
  }
}
