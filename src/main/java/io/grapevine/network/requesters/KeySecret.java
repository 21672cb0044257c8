package io.grapevine.network.requesters;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.KeyClaim;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Bytes;
import io.grapevine.job.Digest;
import io.grapevine.job.JobId;
import io.grapevine.job.KeyedDigest;

/** Makes and checks the claims of one request. Only peers that got the request can. */
record KeySecret(Digest secret, Digest fingerprint) {
  private static final int HALF = Digest.SIZE_BYTES;

  static KeySecret of(Digest clientSecret, JobJournal.Key key) {
    return new KeySecret(hmac(clientSecret, "grapevine-key " + key.value()), key.fingerprint());
  }

  static Digest hmac(Digest key, String text) {
    KeyedDigest digest = new KeyedDigest(Bytes.wrap(key.toBytes()));
    digest.add(Bytes.wrap(text.getBytes(UTF_8)));
    return digest.finish();
  }

  KeyClaim claim(JobId job) {
    String ofJob = hmac(secret, "job " + job).hex().substring(0, HALF);
    String ofRequest = hmac(secret, "request " + job + " " + fingerprint).hex().substring(0, HALF);
    return new KeyClaim(hmac(secret, "tag"), job, new Digest(ofJob + ofRequest));
  }

  /** Whether a claim was made for this key, maybe with another request. */
  boolean hasMade(KeyClaim other) {
    return claim(other.job()).seal().hex().regionMatches(0, other.seal().hex(), 0, HALF);
  }

  /** The answer to the request if its key belongs to an earlier job. */
  Submission answer(KeyClaim earlier) {
    return claim(earlier.job()).equals(earlier)
        ? new Submission.Elsewhere(earlier.job())
        : new Submission.KeyConflict(earlier.job());
  }
}
