package io.grapevine.rest.jobs;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.store.JobFiles;
import io.grapevine.files.DiskFullException;
import io.grapevine.files.FileFolder;
import io.grapevine.files.UserText;
import io.grapevine.job.Content;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.rest.binding.JsonBody;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.work.http.FormReader;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.io.InputStream;
import java.util.regex.Pattern;
import org.springframework.http.HttpHeaders;
import org.springframework.http.converter.HttpMessageNotReadableException;
import org.springframework.http.server.ServletServerHttpRequest;

/**
 * The body of a request, which may have any size. It is read once, and its blobs stay pinned until
 * the request ends.
 */
record Upload(HttpServletRequest request, String client, FileFolder.Scope scope, JobFiles files) {
  private static final Pattern MEDIA_TYPE =
      Pattern.compile("(?=.{1,255}$)[\\w.+-]+/[\\w.+-]+( *;[ -~]*)?");

  @FunctionalInterface
  private interface Reading<T> {
    T from(InputStream body) throws IOException;
  }

  /** Reads the body as raw bytes. */
  Blob bytes() throws DiskFullException {
    return read(body -> scope.write(out -> out.writeAll(body)));
  }

  /** Reads a body whose size {@code BodyLimitFilter} limits. */
  byte[] array() throws DiskFullException {
    return read(InputStream::readAllBytes);
  }

  /**
   * Reads the body as text, in plain UTF-8.
   *
   * @throws ProblemException if it is not text
   */
  Blob text() throws DiskFullException {
    return read(body -> scope.write(out -> UserText.copy(body, out)));
  }

  /**
   * Reads a raw body, a single file or a multipart form.
   *
   * @throws ProblemException if it is malformed, or refers to a file that the client does not have
   */
  Content value() throws DiskFullException {
    String mediaType = requireNonNullElse(request.getContentType(), Content.BINARY);
    if (!MEDIA_TYPE.matcher(mediaType).matches()) {
      throw ProblemException.of(
          ProblemType.UNSUPPORTED_MEDIA_TYPE,
          "The Content-Type must be a media type such as application/pdf.");
    }
    String disposition = request.getHeader(HttpHeaders.CONTENT_DISPOSITION);
    try {
      if (Content.isJson(mediaType) && FormReader.fileNameIn(disposition) == null) {
        return Content.of(mediaType, text());
      }
      return read(body -> FormReader.read(mediaType, disposition, body, scope, this::referred));
    } catch (IllegalArgumentException malformed) {
      throw ProblemException.of(
          ProblemType.INVALID_REQUEST,
          "The upload is malformed: %s.".formatted(malformed.getMessage()));
    }
  }

  private Blob referred(Digest digest) {
    return files
        .ofClient(client, digest)
        .orElseThrow(
            () ->
                ProblemException.of(
                    ProblemType.UNKNOWN_FILE,
                    "This client has no file %s on this peer. Upload the file's content."
                        .formatted(digest)));
  }

  private <T> T read(Reading<T> reading) throws DiskFullException {
    try {
      if (request.getContentLengthLong() > Bytes.MAX_PIECE) {
        scope.allowance().requireSpace(request.getContentLengthLong());
      }
      return reading.from(request.getInputStream());
    } catch (DiskFullException full) {
      throw full;
    } catch (UserText.NotTextException _) {
      throw JsonBody.notText();
    } catch (IOException broken) {
      throw new HttpMessageNotReadableException(
          "the request body cannot be read", broken, new ServletServerHttpRequest(request));
    }
  }
}
