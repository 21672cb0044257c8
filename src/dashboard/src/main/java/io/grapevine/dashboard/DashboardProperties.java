package io.grapevine.dashboard;

import io.grapevine.starter.settings.Bounds;
import io.grapevine.starter.settings.Matches;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Settings of the dashboard.
 *
 * @param port port of the web UI and the REST API in an application that depends on
 *     grapevine-dashboard; 0 picks a free port; if unset, the dashboard is disabled
 * @param address address on which the dashboard listens; 0.0.0.0 for all interfaces
 * @param key additional API key with admin rights; the key that the dashboard writes to
 *     dashboard.key remains valid
 * @param allowedHosts host names that browsers may use to reach the dashboard, in addition to IP
 *     addresses, localhost and this machine's host name
 */
@ConfigurationProperties("grapevine.dashboard")
public record DashboardProperties(
    @Bounds(min = 0, max = 65_535) @Nullable Integer port,
    @DefaultValue("127.0.0.1") String address,
    @Matches(
            regexp = "\\s*[A-Za-z0-9._~+/-]{16,}=*\\s*",
            message = "must be at least 16 letters, digits or characters of -._~+/")
        @Nullable String key,
    @DefaultValue List<String> allowedHosts) {

  public DashboardProperties {
    key = key == null ? null : key.strip();
  }

  /** Translates these settings to the property names that the service uses. */
  Map<String, Object> forService(Path keyFile) {
    Map<String, Object> settings = new HashMap<>();
    settings.put("server.port", String.valueOf(port));
    settings.put("server.address", address);
    settings.put("grapevine.rest.allowed-hosts", String.join(",", allowedHosts));
    settings.put("grapevine.access.key-file", keyFile.toUri().toString());
    if (key != null) {
      settings.put("grapevine.access.keys.admin.key", key);
      settings.put("grapevine.access.keys.admin.right", "admin");
    }
    return settings;
  }

  /** Omits the key, so that it cannot leak into logs. */
  @Override
  public String toString() {
    return "a dashboard at " + address + ":" + port;
  }
}
