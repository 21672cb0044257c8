package io.grapevine.coordination.peer;

import io.grapevine.coordination.JobRequest;
import io.grapevine.job.data.Digest;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Derives the idempotency keys for a bulk submission. The first job uses the client's key, and the
 * other jobs use keys derived from it. All keys share the fingerprint of the whole call, so
 * repeating the call finds every job, while a different call with the same key is a conflict.
 */
final class BulkKeys {
  private BulkKeys() {}

  /** Returns one key per job, in order, or an empty list if the client supplied no key. */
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
