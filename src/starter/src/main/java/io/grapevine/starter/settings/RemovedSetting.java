package io.grapevine.starter.settings;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.core.convert.ConversionException;

/**
 * A setting that earlier builds had. Any value other than its old default stops the start, even in
 * an environment variable, because ignoring a list of peers would widen access.
 *
 * @param oldDefault a string, boolean or duration; the empty string for a list
 */
record RemovedSetting(String name, Object oldDefault, String advice) {
  private static final String USE_INVITATIONS =
      "Invitations decide who takes part, so remove a machine with grapevine remove, or use a"
          + " firewall. See docs/guides/members.md.";

  private static final List<RemovedSetting> ALL =
      List.of(
          new RemovedSetting(
              "grapevine.jobs.allowed-workers",
              "",
              "Invite each worker for its work types only, or give jobs the option workers."),
          new RemovedSetting(
              "grapevine.jobs.keep-all-outcomes",
              false,
              "Only a requester stores all outcomes, so add requester to grapevine.roles."),
          new RemovedSetting(
              "grapevine.jobs.max-timeout",
              Duration.ofDays(365),
              "The limit is always 365 days. Give jobs their own timeout."),
          new RemovedSetting(
              "grapevine.network.access.allowed-networks",
              "",
              "Use a firewall, or grapevine.network.access.denied-networks."),
          new RemovedSetting("grapevine.network.access.allowed-peers", "", USE_INVITATIONS),
          new RemovedSetting("grapevine.network.access.denied-peers", "", USE_INVITATIONS),
          new RemovedSetting(
              "grapevine.network.port-mapping",
              false,
              "Forward the port on your router, and set grapevine.network.announce."),
          new RemovedSetting(
              "grapevine.rest.client-header", "X-Client-Id", "The header is always X-Client-Id."),
          new RemovedSetting(
              "grapevine.rest.event-stream-heartbeat",
              Duration.ofSeconds(15),
              "The interval is always 15 seconds."),
          new RemovedSetting(
              "grapevine.web-scrape.browser",
              "",
              "web-scrape no longer renders pages. Use a browser in a custom work type."),
          new RemovedSetting(
              "grapevine.work-type-jars",
              "",
              "Declare each WorkHandler as a bean of an application with the starter. See"
                  + " docs/guides/java-work-types.md."),
          new RemovedSetting(
              "grapevine.worker.allowed-requesters",
              "",
              "A worker accepts jobs from every full member of its network. Invite other machines"
                  + " as workers only. See docs/guides/members.md."),
          new RemovedSetting(
              "grapevine.worker.only-when-idle",
              false,
              "Set grapevine.worker.hours, or run the worker with nice."),
          new RemovedSetting(
              "grapevine.worker.result-retention",
              Duration.ofDays(7),
              "A worker always retains results for 7 days."));

  /** Finds the setting to which a name belongs, also if the name is that of a list entry. */
  static Optional<RemovedSetting> find(ConfigurationPropertyName given) {
    String letters = SettingsCheck.letters(given);
    return ALL.stream()
        .filter(
            it -> letters.startsWith(SettingsCheck.letters(ConfigurationPropertyName.of(it.name))))
        .findFirst();
  }

  /**
   * Whether the value is the old default in any spelling, such as {@code PT15S} for {@code 15s}.
   */
  boolean isOldDefault(@Nullable Object value) {
    try {
      Object parsed =
          ApplicationConversionService.getSharedInstance().convert(value, oldDefault.getClass());
      return parsed == null || parsed.toString().equalsIgnoreCase(oldDefault.toString());
    } catch (ConversionException malformed) {
      return false;
    }
  }
}
