package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.store.JobFiles;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Outcome;
import io.grapevine.libp2p.peer.PeerId;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Matches the jobs that contain every word of a search text, ignoring case. */
final class JobSearch implements Predicate<Job> {
  /**
   * The number of leading payload bytes that are searched. The web UI derives a job's title from
   * them.
   */
  private static final int PAYLOAD_SEARCHED = 2_048;

  private static final int FILES_SEARCHED = 20;

  /**
   * Matches JSON escapes. They are decoded for the search, since many clients escape all non-ASCII
   * characters.
   */
  private static final Pattern ESCAPE = Pattern.compile("\\\\(?:u(\\p{XDigit}{4})|([\"/\\\\]))");

  private final CoordinationService service;
  private final JobFiles files;
  private final PeerNames names;
  private final List<String> words;

  JobSearch(CoordinationService service, JobFiles files, PeerNames names, String text) {
    this.service = service;
    this.files = files;
    this.names = names;
    this.words = List.of(text.toLowerCase(Locale.ROOT).split("\\s+", -1));
  }

  @Override
  public boolean test(Job job) {
    return words.stream().allMatch(textOf(job).toLowerCase(Locale.ROOT)::contains);
  }

  private String textOf(Job job) {
    JobSpec spec = job.spec();
    StringJoiner text =
        new StringJoiner(" ")
            .add(job.id().toString())
            .add(spec.type().name())
            .add(job.status().name());
    spec.options().labels().forEach((name, value) -> text.add(name + "=" + value));
    spec.options().requirements().hard().forEach(one -> text.add(one.value()));
    PeerId worker = job.worker();
    if (worker != null) {
      text.add(names.label(worker));
    }
    job.attempts().forEach(attempt -> text.add(attempt.detail()));
    Outcome outcome = job.outcome();
    if (outcome != null && outcome.failure() != null) {
      text.add(outcome.failure().detail());
    }
    service.payload(job.id()).ifPresent(payload -> text.add(beginningOf(job, payload)));
    return text.toString();
  }

  /**
   * Returns the start of the payload and the names of its first files, or an empty string if
   * retention has deleted the payload.
   */
  private String beginningOf(Job job, Content payload) {
    if (files.isAnyGone(job.id(), payload.largeParts())) {
      return "";
    }
    try {
      return unescaped(payload.body().bytes().slice(0, PAYLOAD_SEARCHED).text())
          + payload.files().stream()
              .limit(FILES_SEARCHED)
              .map(it -> " " + it.name())
              .collect(Collectors.joining());
    } catch (UncheckedIOException _) {
      return ""; // One damaged payload must not hide the other jobs.
    }
  }

  private static String unescaped(String json) {
    return ESCAPE
        .matcher(json)
        .replaceAll(
            found ->
                Matcher.quoteReplacement(
                    found.group(1) == null
                        ? found.group(2)
                        : Character.toString(Integer.parseInt(found.group(1), 16))));
  }
}
