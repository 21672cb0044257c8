package io.grapevine.run;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.JobFiles;
import io.grapevine.coordination.JournalException;
import io.grapevine.files.FileExchange;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.data.BlobId;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.identity.SecretFile;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.worker.Checkpoints;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Both ends of the stream on which a worker saves and loads checkpoints. The blocks move as those
 * of any tree. The requester has a file for each checkpoint, with the id of its tree.
 */
public final class CheckpointExchange implements Checkpoints, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CheckpointExchange.class);
  private static final String PROTOCOL = "/grapevine/1/checkpoint";
  private static final int FRAME_MAX = 128;
  private static final int STREAMS_PER_PEER = 256;
  private static final Duration DIAL_LIMIT = Duration.ofSeconds(10);
  private static final Duration SAVE_LIMIT = Duration.ofHours(1);
  private static final Duration TIDY_PAUSE = Duration.ofMinutes(1);

  private final Swarm host;
  private final FileExchange files;
  private final Path folder;
  private final Function<JobId, Optional<Job>> jobs;
  private final Map<String, Kept> kept = new ConcurrentHashMap<>();
  private final Thread tidier;

  /** Owns the pin of a tree. Two equal trees have different owners. */
  private record Kept(BlobId tree, Object owner) {}

  /**
   * Starts to serve.
   *
   * @param jobs finds the jobs of this peer that may have checkpoints; each item of them runs alone
   */
  public CheckpointExchange(
      Swarm host, FileExchange files, Path folder, Function<JobId, Optional<Job>> jobs) {
    this.host = host;
    this.files = files;
    this.folder = folder;
    this.jobs = jobs;
    for (String name : Objects.requireNonNullElse(folder.toFile().list(), new String[0])) {
      try {
        keep(name, new Kept(BlobId.parse(Files.readString(folder.resolve(name))), new Object()));
      } catch (IOException | IllegalArgumentException damaged) {
        LOG.warn("{} is damaged and ignored. Delete it.", folder.resolve(name));
      }
    }
    host.register(new ProtocolBinding(PROTOCOL, STREAMS_PER_PEER, this::serve));
    tidier = Thread.ofVirtual().name("grapevine-checkpoints").start(this::tidyForEver);
  }

  @Override
  public void save(PeerId requester, JobId job, BlobId tree)
      throws IOException, InterruptedException {
    Object owner = new Object();
    files.shareTree(owner, tree);
    files.allow(owner, requester);
    try {
      String _ = ask(requester, job + " " + tree);
    } finally {
      files.release(owner);
    }
  }

  @Override
  public Optional<BlobId> load(PeerId requester, JobId job, Object owner)
      throws IOException, InterruptedException {
    String answer = ask(requester, job.toString());
    if (answer.isEmpty()) {
      return Optional.empty();
    }
    BlobId tree = tree(answer);
    files.fetchChecked(owner, tree, List.of(requester), JobFiles.Listener.NONE);
    return Optional.of(tree);
  }

  private String ask(PeerId requester, String request) throws IOException, InterruptedException {
    if (requester.equals(host.peerId())) {
      return answer(requester, request);
    }
    try (Stream stream = host.open(requester, List.of(PROTOCOL), DIAL_LIMIT)) {
      stream.readTimeout(SAVE_LIMIT);
      write(stream, request);
      return read(stream);
    }
  }

  private void serve(Stream stream) throws IOException {
    try {
      write(stream, answer(stream.remotePeer(), read(stream)));
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  private static void write(Stream stream, String text) throws IOException {
    stream.output().write(LengthPrefixed.frame(text.getBytes(UTF_8)));
    stream.closeWrite();
  }

  private static String read(Stream stream) throws IOException {
    return new String(LengthPrefixed.read(stream.input(), FRAME_MAX), UTF_8);
  }

  private static BlobId tree(String text) throws MalformedException {
    return BlobId.ofText(text).orElseThrow(() -> new MalformedException("it names no tree"));
  }

  private String answer(PeerId worker, String request) throws IOException, InterruptedException {
    String[] words = request.split(" ", 2);
    String name = nameOf(words[0], worker);
    if (words.length == 2) {
      Kept next = new Kept(tree(words[1]), new Object());
      try {
        files.fetchChecked(next, next.tree(), List.of(worker), JobFiles.Listener.NONE);
        // The job may have gone to another worker meanwhile.
        SecretFile.replace(folder.resolve(nameOf(words[0], worker)), words[1].getBytes(UTF_8));
        keep(name, next);
      } finally {
        files.release(next);
      }
    }
    Kept last = kept.get(name);
    if (last == null) {
      return "";
    }
    files.allow(last.owner(), worker);
    return last.tree().toString();
  }

  /** An item keeps its checkpoint from one share to the next. */
  private String nameOf(String id, PeerId worker) throws IOException {
    JobSpec spec =
        JobId.parse(id)
            .flatMap(jobs)
            .filter(job -> job.liveAttempt().filter(it -> it.worker().equals(worker)).isPresent())
            .orElseThrow(() -> new IOException("the worker does not have this job"))
            .spec();
    if (spec.batch() != null && ShareFormat.count(spec.payload()) > 1) {
      throw new IOException("a share of several items has no checkpoint");
    }
    return spec.batch() == null
        ? spec.id().toString()
        : spec.batch() + "." + ShareFormat.decode(spec.payload()).getFirst().number();
  }

  private void keep(String name, Kept next) {
    files.shareTree(next.owner(), next.tree());
    Optional.ofNullable(kept.put(name, next)).ifPresent(last -> files.release(last.owner()));
  }

  private void tidyForEver() {
    try {
      while (true) {
        Thread.sleep(TIDY_PAUSE);
        kept.keySet().forEach(this::dropIfOver);
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private void dropIfOver(String name) {
    try {
      Optional<Job> job = JobId.parse(name.split("\\.", 2)[0]).flatMap(jobs);
      if (job.isEmpty() || job.get().status().isFinal()) {
        Files.deleteIfExists(folder.resolve(name));
        Optional.ofNullable(kept.remove(name)).ifPresent(last -> files.release(last.owner()));
      }
    } catch (IOException | JournalException later) {
      LOG.debug("The checkpoint {} stays for now", name, later);
    }
  }

  @Override
  public void close() {
    tidier.interrupt();
  }
}
