package io.grapevine.benchmark;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.JobFiles;
import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.FileExchange;
import io.grapevine.files.Tree;
import io.grapevine.files.exchange.BlockExchange;
import io.grapevine.job.data.BlobId;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.network.NetworkObserver;
import io.grapevine.testing.TcpRelay;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/** A peer of {@link TransferBenchmark}. It reads commands, and answers each with one line. */
final class TransferPeer implements NetworkObserver {
  static final String ANSWER = "answer ";
  private static final String ECHO = "/benchmark/echo";
  private static final Duration SOON = Duration.ofSeconds(30);
  private static final int MEGABYTE = 1_000_000;

  private final AtomicLong sent = new AtomicLong();

  @Override
  public void bytesOut(long bytes) {
    sent.addAndGet(bytes);
  }

  /** The arguments are its IP address, its folder, and the round trip to add in milliseconds. */
  public static void main(String... arguments) throws Exception {
    TransferPeer peer = new TransferPeer();
    PreSharedKey key = PreSharedKey.of(new byte[PreSharedKey.BYTES]);
    Duration oneWay = Duration.ofMillis(Long.parseLong(arguments[2])).dividedBy(2);
    boolean isDirect = oneWay.isZero();
    try (TcpRelay relay = new TcpRelay(oneWay, InetAddress.ofLiteral(arguments[0]));
        Host host =
            Host.builder()
                .keyPair(KeyPair.generate(new SecureRandom()))
                .listenAddresses(
                    List.of(
                        Multiaddr.parse(
                            "/ip4/%s/tcp/4001".formatted(isDirect ? arguments[0] : "127.0.0.1"))))
                .network(() -> List.of(key))
                .observer(peer)
                .build()) {
      host.start();
      relay.connectTo(4001);
      String address = "/ip4/%s/tcp/%d".formatted(arguments[0], isDirect ? 4001 : relay.port());
      host.announceAddresses(List.of(Multiaddr.parse(address)));
      host.register(new ProtocolBinding(ECHO, 8, it -> it.input().transferTo(it.output())));
      FileExchange files = new BlockExchange(host, new BlockStore(Path.of(arguments[1])), peer);
      BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
      for (String line = commands.readLine(); line != null; line = commands.readLine()) {
        String[] words = line.split(" ", -1);
        Object answer =
            switch (words[0]) {
              case "address" -> address + "/p2p/" + host.peerId();
              case "id" -> host.peerId();
              case "allow" -> {
                files.allow(BlobId.parse(words[1]), PeerId.parse(words[2]));
                yield words[2];
              }
              case "sent" -> peer.sent.get();
              case "share" -> share(files, words);
              default -> fetch(host, files, BlobId.parse(words[1]), Multiaddr.parse(words[2]));
            };
        System.out.println(ANSWER + answer);
      }
    }
  }

  /** The words are a seed, the number of files, their size, and a megabyte that differs, or -1. */
  private static BlobId share(FileExchange files, String[] words) throws IOException {
    SplittableRandom random = new SplittableRandom(Long.parseLong(words[1]));
    long size = Long.parseLong(words[3]);
    byte[] piece = new byte[(int) Math.min(size, MEGABYTE)];
    List<Tree.Entry> entries = new ArrayList<>();
    for (int file = 0; file < Integer.parseInt(words[2]); file++) {
      Blobs.Output content = new Blobs.Output(files.store());
      for (long number = 0; number < size / piece.length; number++) {
        random.nextBytes(piece);
        if (number == Long.parseLong(words[4])) {
          new SplittableRandom().nextBytes(piece);
        }
        content.write(piece);
      }
      entries.add(Tree.Entry.file("file-" + file, content.finish(), 0));
    }
    BlobId tree = Tree.of(entries).write(files.store());
    files.shareTree(tree, tree);
    return tree;
  }

  /** Returns the longest round trip to the source meanwhile, in milliseconds. */
  private static long fetch(Host host, FileExchange files, BlobId tree, Multiaddr address)
      throws Exception {
    PeerId source = host.connect(address, SOON);
    AtomicLong longest = new AtomicLong();
    Thread prober = Thread.ofVirtual().start(() -> probe(host, source, longest));
    files.fetch(tree, tree, List.of(source), JobFiles.Listener.NONE);
    prober.interrupt();
    return Duration.ofNanos(longest.get()).toMillis();
  }

  private static void probe(Host host, PeerId source, AtomicLong longest) {
    try (Stream stream = host.open(source, List.of(ECHO), SOON)) {
      while (true) {
        long start = System.nanoTime();
        stream.output().write(1);
        var _ = stream.input().read();
        longest.accumulateAndGet(System.nanoTime() - start, Math::max);
        Thread.sleep(100);
      }
    } catch (IOException | InterruptedException ended) {
      // The fetch is over, or the cable is out.
    }
  }
}
