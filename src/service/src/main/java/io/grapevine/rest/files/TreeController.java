package io.grapevine.rest.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.springframework.http.MediaType.APPLICATION_JSON_VALUE;
import static org.springframework.http.MediaType.APPLICATION_OCTET_STREAM_VALUE;

import io.grapevine.coordination.PeerNames;
import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.FileExchange;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.ClientMemory;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.jobs.ContentResource;
import io.grapevine.rest.jobs.ResponseHeaders;
import io.grapevine.rest.model.PageView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.Resource;
import org.springframework.http.ContentDisposition;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/**
 * Uploads and downloads file trees. A tree's id acts as a capability: a client that knows it may
 * read the tree. The files are untrusted output of commands, so they are always sent as
 * attachments.
 */
@RestController
@RequestMapping("/api/v1/trees")
final class TreeController {
  private static final Duration FETCH_WAIT = Duration.ofSeconds(2);
  private static final int SOURCES_MAX = 8;

  /** A tree that was stored, with the bytes of all its files. */
  record Stored(String id, long size) {}

  /** An entry of a tree. */
  record TreeEntry(
      String path,
      Tree.Type type,
      String mode,
      long size,
      @Nullable Instant modifiedAt,
      @Nullable String target) {}

  private final Trees trees;
  private final BlockStore store;
  private final PeerNames names;

  TreeController(Trees trees, FileExchange files, PeerNames names) {
    this.trees = trees;
    this.store = files.store();
    this.names = names;
  }

  @PostMapping(consumes = APPLICATION_OCTET_STREAM_VALUE, produces = APPLICATION_JSON_VALUE)
  @ResponseStatus(HttpStatus.CREATED)
  Stored add(
      @RequestParam @Nullable String path,
      @RequestParam @Nullable BlobId base,
      @RequestParam(defaultValue = "false") boolean executable,
      HttpServletRequest request)
      throws IOException {
    try (var _ = reserve(request)) {
      Tree before = base == null ? Tree.of(List.of()) : tree(base);
      String name = Tree.Entry.folder(Objects.requireNonNullElse(path, "")).path();
      BlockStore charged = store.chargedTo(String.valueOf(request.getRemoteUser()));
      BlobId content = Blobs.write(charged, request.getInputStream());
      long now = Instant.EPOCH.until(Instant.now(), ChronoUnit.NANOS);
      Tree.Entry file =
          new Tree.Entry(name, Tree.Type.FILE, executable ? 0755 : 0644, now, content, null);
      Tree tree = before.plus(Tree.of(List.of(file)));
      BlobId stored = tree.write(charged);
      store.sync();
      return new Stored(stored.toString(), tree.size());
    } catch (IllegalArgumentException wrong) {
      throw Parameters.wrong(
          "path", "must be a relative path that fits the tree, such as src/a.py");
    }
  }

  @PostMapping(path = "/{id}/fetch", produces = APPLICATION_JSON_VALUE)
  Trees.Fetched fetch(@PathVariable BlobId id, @RequestParam String @Nullable [] from)
      throws InterruptedException {
    List<PeerId> sources =
        Parameters.list(from).stream()
            .limit(SOURCES_MAX)
            .map(name -> Objects.requireNonNull(Parameters.peer("from", name, names)))
            .toList();
    return trees.fetch(id, sources, FETCH_WAIT);
  }

  @GetMapping(path = "/{id}", produces = APPLICATION_JSON_VALUE)
  PageView<TreeEntry> list(
      @PathVariable BlobId id,
      @RequestParam(defaultValue = Parameters.LIMIT_DEFAULT) @Min(1) @Max(Parameters.LIMIT_MAX)
          int limit,
      @RequestParam(defaultValue = "1") @Min(1) long cursor) {
    long first = cursor - 1;
    List<Tree.Entry> entries = tree(id).entries();
    return new PageView<>(
        entries.stream().skip(first).limit(limit).map(TreeController::view).toList(),
        first < entries.size() - limit ? Long.toString(first + limit + 1) : null);
  }

  private static TreeEntry view(Tree.Entry entry) {
    return new TreeEntry(
        new String(FileNames.toBytes(entry.path()), UTF_8),
        entry.type(),
        "%03o".formatted(entry.mode()),
        entry.size(),
        entry.content() == null ? null : Instant.ofEpochSecond(TarWriter.seconds(entry)),
        entry.target() == null ? null : new String(FileNames.toBytes(entry.target()), UTF_8));
  }

  @GetMapping("/{id}/file")
  ResponseEntity<Resource> file(
      @PathVariable BlobId id,
      @RequestParam @Nullable String path,
      HttpServletRequest request,
      HttpServletResponse response)
      throws IOException {
    String name = Objects.requireNonNullElse(path, "");
    BlobId file = tree(id).find(name).map(Tree.Entry::content).orElseThrow(() -> noEntry("file"));
    if (!trees.has(id, file)) {
      throw Trees.notFound();
    }
    attach(response, APPLICATION_OCTET_STREAM_VALUE, name.substring(name.lastIndexOf('/') + 1));
    var answer = ResponseEntity.ok().contentType(MediaType.APPLICATION_OCTET_STREAM);
    return new ContentResource(trees.bytes(id, file), request).send(answer);
  }

  @GetMapping("/{id}/archive")
  void archive(
      @PathVariable BlobId id,
      @RequestParam @Nullable String path,
      HttpServletRequest request,
      HttpServletResponse response)
      throws IOException {
    try (var _ = reserve(request)) {
      Tree tree = tree(id);
      if (path != null) {
        if (tree.find(path).filter(entry -> entry.type() == Tree.Type.FOLDER).isEmpty()) {
          throw noEntry("folder");
        }
        tree = tree.subtree(path);
      }
      if (!tree.blobs().stream().allMatch(file -> trees.has(id, file))) {
        throw Trees.notFound();
      }
      attach(response, "application/x-tar", "files.tar");
      if (request.getMethod().equals("GET")) {
        new TarWriter(trees, id, response.getOutputStream()).write(tree);
      }
    }
  }

  private static void attach(HttpServletResponse response, String type, String name) {
    ResponseHeaders.sandbox(response);
    response.setContentType(type);
    response.setHeader(
        HttpHeaders.CONTENT_DISPOSITION,
        ContentDisposition.attachment()
            .filename(FileNames.printable(name), UTF_8)
            .build()
            .toString());
  }

  private Tree tree(BlobId id) {
    return trees.find(id).orElseThrow(Trees::notFound);
  }

  /**
   * Reserves memory for a transfer, which keeps a few chunks on the heap for as long as its client
   * takes.
   */
  private static ClientMemory.Body reserve(HttpServletRequest request) {
    return ClientMemory.OF_PROCESS.await(Access.shareOf(request), 2L * BlobId.BLOCK_SIZE);
  }

  private static ProblemException noEntry(String what) {
    return ProblemException.of(
        ProblemType.NOT_FOUND, "The tree has no %s with this path. List the tree.".formatted(what));
  }
}
