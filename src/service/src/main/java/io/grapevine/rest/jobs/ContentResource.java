package io.grapevine.rest.jobs;

import io.grapevine.files.EndOfStream;
import io.grapevine.job.data.Bytes;
import io.grapevine.rest.ClientMemory;
import java.io.FilterInputStream;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.AbstractResource;
import org.springframework.core.io.InputStreamResource;
import org.springframework.core.io.Resource;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpRange;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;

/**
 * A payload or result as a response body. It is streamed, so a slow client holds only one chunk in
 * memory.
 */
final class ContentResource extends AbstractResource {
  private final Bytes bytes;
  private final String account;
  private final Runnable whenSent;

  /**
   * @param whenSent runs when the whole content has been written to the response
   */
  ContentResource(Bytes bytes, String account, Runnable whenSent) {
    this.whenSent = whenSent;
    this.account = account;
    this.bytes = bytes;
  }

  /** Builds the response with the full content, or with the ranges in the {@code Range} header. */
  ResponseEntity<Resource> send(ResponseEntity.BodyBuilder answer, @Nullable String range) {
    if (range != null && !range.startsWith("bytes=")) {
      // RFC 9110 says to ignore an unknown unit. Spring applies the header to every other resource.
      return answer
          .header(HttpHeaders.ACCEPT_RANGES, "bytes")
          .contentLength(bytes.size())
          .body(new InputStreamResource(this));
    }
    try {
      if (range == null
          || !HttpRange.toResourceRegions(HttpRange.parseRanges(range), this).isEmpty()) {
        return answer.body(this);
      }
    } catch (IllegalArgumentException invalid) {
      // Respond with 416 below. Spring's own 416 response would contain the whole content.
    }
    return ResponseEntity.status(HttpStatus.REQUESTED_RANGE_NOT_SATISFIABLE)
        .header(HttpHeaders.CONTENT_RANGE, "bytes */" + bytes.size())
        .build();
  }

  @Override
  public long contentLength() {
    return bytes.size();
  }

  @Override
  public String getDescription() {
    return "content of a job";
  }

  @Override
  public InputStream getInputStream() {
    var memory = ClientMemory.OF_PROCESS.await(account, Math.min(bytes.size(), Bytes.MAX_PIECE));
    return new FilterInputStream(new EndOfStream(bytes.stream(), whenSent)) {
      @Override
      public void close() {
        memory.close();
      }
    };
  }
}
