package io.grapevine.coordination.peer;

import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JobRequest;
import io.grapevine.job.data.Digest;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The idempotency keys of jobs that are submitted together. The first job has the client's key, and
 * each other one a key that is derived from that one. All have the fingerprint of the whole call,
 * so a repetition finds each job, and any other call with that key is a conflict.
 */
final class BulkKeys {
  private final JobJournal.Key first;
  private final int count;

  private BulkKeys(JobJournal.Key first, int count) {
    this.first = first;
    this.count = count;
  }

  /** The keys for a call; empty if its client has given none. */
  static Optional<BulkKeys> of(List<JobRequest> requests) {
    return requests
        .getFirst()
        .key()
        .map(
            key -> {
              ByteArrayOutputStream all = new ByteArrayOutputStream();
              requests.forEach(request -> all.writeBytes(request.fingerprint().toBytes()));
              Digest fingerprint = Digest.of(all.toByteArray());
              return new BulkKeys(new JobJournal.Key(key.value(), fingerprint), requests.size());
            });
  }

  JobJournal.Key first() {
    return first;
  }

  /** The keys of all jobs, in their order. */
  List<JobJournal.Key> all() {
    return IntStream.range(0, count)
        .mapToObj(
            index ->
                index == 0
                    ? first
                    : new JobJournal.Key(
                        "bulk " + first.fingerprint().hex() + " " + index + " " + first.value(),
                        first.fingerprint()))
        .toList();
  }
}
