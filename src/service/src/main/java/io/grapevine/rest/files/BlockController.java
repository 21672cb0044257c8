package io.grapevine.rest.files;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.stream.Collectors.joining;
import static org.springframework.http.MediaType.APPLICATION_OCTET_STREAM_VALUE;
import static org.springframework.http.MediaType.TEXT_PLAIN_VALUE;

import io.grapevine.files.BlockStore;
import io.grapevine.files.FileExchange;
import io.grapevine.files.Node;
import io.grapevine.job.data.BlobId;
import io.grapevine.rest.jobs.ResponseHeaders;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Moves many blocks in one call, for clients that cut and hash files themselves. */
@RestController
@RequestMapping("/api/v1/blocks")
final class BlockController {
  private static final int ID_LENGTH_MAX = 80;
  private static final int IDS_MAX = 10_000;

  private final BlockStore store;

  BlockController(FileExchange files) {
    this.store = files.store();
  }

  @PostMapping(path = "/missing", consumes = TEXT_PLAIN_VALUE, produces = TEXT_PLAIN_VALUE)
  String missing(@RequestBody byte[] body) {
    return lines(body).stream()
        .filter(line -> !store.isWhole(Node.ofText(line).orElseThrow(BlockController::noBlock)))
        .map(line -> line + "\n")
        .collect(joining());
  }

  @PostMapping(consumes = APPLICATION_OCTET_STREAM_VALUE)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void write(HttpServletRequest request) throws IOException {
    BlockStore charged = store.chargedTo(String.valueOf(request.getRemoteUser()));
    InputStream in = new BufferedInputStream(request.getInputStream());
    for (String line = line(in); !line.isEmpty(); line = line(in)) {
      BlobId id = id(line);
      try {
        if (!charged.write(id.digest(), (int) id.size(), in)) {
          throw invalid("The bytes after %s have another digest. Send them again.".formatted(id));
        }
      } catch (EOFException early) {
        throw invalid("The body ends within the block %s. Send it again.".formatted(id));
      }
    }
  }

  @PostMapping(path = "/read", consumes = TEXT_PLAIN_VALUE)
  void read(@RequestBody byte[] body, HttpServletResponse response) throws IOException {
    List<BlobId> ids = lines(body).stream().map(BlockController::id).toList();
    if (ids.stream().filter(store::isIntact).count() < ids.size()) {
      throw Trees.notFound();
    }
    ResponseHeaders.sandbox(response);
    response.setContentType(APPLICATION_OCTET_STREAM_VALUE);
    response.setContentLengthLong(ids.stream().mapToLong(BlobId::size).sum());
    OutputStream out = response.getOutputStream();
    for (BlobId id : ids) {
      try (InputStream block = store.open(id.digest())) {
        block.transferTo(out);
      }
    }
  }

  /** Empty at the end of the body. */
  private static String line(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next >= 0 && line.length() < ID_LENGTH_MAX; next = in.read()) {
      line.append((char) next);
      if (next == '\n') {
        break;
      }
    }
    return line.toString();
  }

  private static List<String> lines(byte[] body) {
    List<String> lines =
        new String(body, US_ASCII).lines().limit(IDS_MAX + 1).map(String::strip).toList();
    if (lines.size() > IDS_MAX) {
      throw invalid("The body names more than %d blocks. Make several calls.".formatted(IDS_MAX));
    }
    return lines;
  }

  private static BlobId id(String line) {
    return BlobId.ofText(line.strip())
        .filter(id -> !id.hasIndex())
        .orElseThrow(BlockController::noBlock);
  }

  private static ProblemException noBlock() {
    return invalid(
        "A line names no block. Write its SHA-256 in hexadecimal, a dash, and its size of at most"
            + " 4194304 bytes.");
  }

  private static ProblemException invalid(String detail) {
    return ProblemException.of(ProblemType.INVALID_REQUEST, detail);
  }
}
