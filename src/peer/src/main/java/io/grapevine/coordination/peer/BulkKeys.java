package io.grapevine.coordination.peer;

import io.grapevine.coordination.JobRequest;
import io.grapevine.job.data.Digest;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The idempotency keys of jobs that are submitted together. The first job has the client's key, and
 * each other one a key that is derived from that one. All have the fingerprint of the whole call,
 * so a repetition finds each job, and any other call with that key is a conflict.
 */
final class BulkKeys {
  private BulkKeys() {}

  /** The keys of all jobs in their order; empty if their client has given none. */
  static List<JobRequest.Key> of(List<JobRequest> requests) {
    String first = requests.getFirst().key().map(JobRequest.Key::value).orElse(null);
    if (first == null) {
      return List.of();
    }
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    requests.forEach(request -> all.writeBytes(request.fingerprint().toBytes()));
    Digest fingerprint = Digest.of(all.toByteArray());
    return IntStream.range(0, requests.size())
        .mapToObj(
            index -> index == 0 ? first : "bulk " + fingerprint.hex() + " " + index + " " + first)
        .map(value -> new JobRequest.Key(value, fingerprint))
        .toList();
  }
}
