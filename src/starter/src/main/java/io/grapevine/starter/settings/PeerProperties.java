package io.grapevine.starter.settings;

import io.grapevine.job.WorkType;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Name and roles of this peer.
 *
 * @param name name of this machine in answers, the page and the log, 1 to 63 printable ASCII
 *     characters; by default the host name
 * @param roles what this peer does: requester (accepts jobs over HTTP), worker, or both. Each
 *     instance of an application is a requester, and requester alone switches its handlers off
 * @param meteredTypes work types that always get their own label in the meters, even while no
 *     worker offers them
 * @param enabled false switches the starter off, so that an application has none of its beans
 * @param test whether an application that embeds the peer gets a private, temporary one, whatever
 *     its settings for storage, identity and network say
 * @param mapper name of the JsonMapper bean for the payloads of an application that embeds the
 *     peer; by default its primary one
 * @param captureLogs whether the lines that an application logs within a handler are copied to the
 *     log of the job
 */
@ConfigurationProperties("grapevine")
public record PeerProperties(
    @Matches(
            regexp = "[!-~]([ -~]{0,61}[!-~])?",
            message =
                "must be 1 to 63 printable ASCII characters, the first and the last of them no"
                    + " space")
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
