package io.grapevine.run.socket;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.ThisProcess;
import io.grapevine.cli.launcher.Signals;
import io.grapevine.coordination.machine.PrivateFiles;
import io.grapevine.coordination.machine.UnsafeFileException;
import io.grapevine.files.FileNames;
import io.grapevine.run.socket.Invocation.Trait;
import io.grapevine.run.terminal.WindowSize;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * The client of the socket for machines without Python. It passes on streams, SIGINT and SIGTERM.
 * Unlike {@code _client.py} it never makes a terminal raw, so its runs get no terminal of their
 * own.
 */
public final class SocketClient {
  private static final long GREETING_SECONDS = 5;
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long RETRY_NANOS = 250_000_000;

  /** After SIGTERM or a third SIGINT, the peer has this time to end the command. */
  private static final long EXIT_SECONDS = 8;

  private static final String OWN_PEER =
      "A peer runs commands only for its own user on its own machine. %s start your own: grapevine"
          + " join";

  private final Terminal terminal;
  private final PeerClient peer;
  private final boolean isProcess;
  private final boolean hadTerminal = Terminal.isOpen();
  private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();
  private final AtomicInteger interrupts = new AtomicInteger();
  private final ClientInput input;
  private volatile OutputStream connection = OutputStream.nullOutputStream();
  private volatile String bookmark = "";
  private volatile long heardAt = System.nanoTime();
  private volatile boolean isWriting;
  private volatile boolean isAway;

  /**
   * @param terminal has the streams; with {@code --json}, its lines stand for stdout
   */
  public SocketClient(Terminal terminal, PeerClient peer) {
    this.terminal = terminal;
    this.peer = peer;
    isProcess = terminal.in().equals(System.in);
    input = new ClientInput(terminal.in(), this::send);
  }

  /**
   * Lets the peer carry out a command, and returns its exit code.
   *
   * @throws CommandException if the user has no peer that answers
   */
  public int run(List<String> arguments) throws IOException {
    if (!peer.isLocal()) {
      throw new CommandException(OWN_PEER.formatted("Unset " + PeerClient.URL + ", and"));
    }
    Invocation invocation = describeProcess(arguments);
    SocketChannel first = connect();
    PeerClient.noteCalled();
    Thread.ofPlatform().daemon().name("grapevine-peer").start(() -> converse(first, invocation));
    try (var _ = handle(ClientSignal.INT);
        var _ = handle(ClientSignal.TERM)) {
      while (exitCode.copy().completeOnTimeout(null, 1, TimeUnit.SECONDS).join() == null) {
        if (!isWriting && System.nanoTime() - heardAt > SILENCE_NANOS) {
          missPeer();
        }
      }
      return exitCode.join();
    }
  }

  private Invocation describeProcess(List<String> arguments) throws IOException {
    Path folder = terminal.folder();
    Path out = Path.of("/dev/fd/1");
    Path nowhere = Path.of("/dev/null");
    Set<Trait> traits = EnumSet.noneOf(Trait.class);
    Map.of(
            Trait.MAY_WRITE,
            Files.isWritable(folder),
            Trait.INTERACTIVE,
            terminal.isInteractive(),
            Trait.STDIN_NULL,
            isProcess && isSame(Path.of("/dev/fd/0"), nowhere),
            Trait.SHARED_OUTPUT,
            isProcess && isSame(out, Path.of("/dev/fd/2")) && !isSame(out, nowhere))
        .forEach((trait, holds) -> traits.addAll(holds ? Set.of(trait) : Set.of()));
    return new Invocation(
        UUID.randomUUID().toString(),
        "",
        Invocation.ownBuild(),
        arguments,
        terminal.environment(),
        Files.isDirectory(folder) ? "/" + FileNames.of(folder) : "",
        Files.isDirectory(folder) ? Invocation.inodeOf(folder) : "",
        ThisProcess.umask().orElse(""),
        WindowSize.DEFAULT,
        traits);
  }

  private static boolean isSame(Path one, Path other) {
    try {
      return Files.isSameFile(one, other);
    } catch (IOException unknown) {
      return false;
    }
  }

  /** Returns a connection to the peer, which has proven itself. */
  private SocketChannel connect() throws IOException {
    SocketChannel socket = null;
    try {
      CommandAddress address = CommandAddress.read(peer.data());
      PrivateFiles.requireOwn(CommandAddress.file(peer.data()));
      SocketChannel opened = SocketChannel.open(address.toSocketAddress());
      socket = opened;
      CompletableFuture<Boolean> greeted = new CompletableFuture<>();
      var _ =
          greeted
              .orTimeout(GREETING_SECONDS, TimeUnit.SECONDS)
              .exceptionally(
                  _ -> {
                    CommandServer.close(opened);
                    return false;
                  });
      Frame.of(Frame.Kind.KEY, address.key()).writeTo(Channels.newOutputStream(opened));
      Frame reply =
          Frame.read(new DataInputStream(Channels.newInputStream(opened)), Frame.PIECE_MAX);
      if (greeted.complete(true) && CommandAddress.shows(reply, address.proof())) {
        return opened;
      }
      throw new ProtocolException("another program has its port");
    } catch (AccessDeniedException | UnsafeFileException foreign) {
      throw new CommandException(
          OWN_PEER.formatted("The peer in " + peer.data() + " is another user's, so"));
    } catch (IOException failed) {
      Optional.ofNullable(socket).ifPresent(CommandServer::close);
      peer.requireRunning();
      throw new PeerException(
          PeerException.NO_ANSWER,
          failed instanceof NoSuchFileException
              ? "Your peer takes no commands: it is starting, or has grapevine.run.enabled=false."
                  + " See: grapevine logs --peer"
              : "Your peer does not answer. Look at its log: grapevine logs --peer");
    }
  }

  private void converse(SocketChannel first, Invocation invocation) {
    for (SocketChannel socket = first; !exitCode.isDone(); socket = null) {
      try (SocketChannel open = socket == null ? connect() : socket) {
        OutputStream out = Channels.newOutputStream(open);
        invocation.withBookmark(bookmark).toFrame().writeTo(out);
        connection = out;
        DataInputStream in =
            new DataInputStream(new BufferedInputStream(Channels.newInputStream(open)));
        while (!exitCode.isDone()) {
          Frame frame = Frame.read(in, Frame.BODY_MAX);
          isAway = false;
          isWriting = true;
          handle(frame);
          heardAt = System.nanoTime();
          isWriting = false;
        }
      } catch (IOException lost) {
        missPeer();
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
  }

  private synchronized void missPeer() {
    if (bookmark.isEmpty() && !exitCode.isDone()) {
      terminal.say("Your peer does not answer. Look at its log: grapevine logs --peer");
      exitCode.complete(Session.FAILED);
    } else if (!isAway && !exitCode.isDone()) {
      terminal.say(
          "your peer does not answer; "
              + (number().equals("0") ? "" : "run " + number() + " is not lost, and ")
              + "this command waits for it");
    }
    isAway = true;
  }

  private String number() {
    return bookmark.split(" ", 2)[0];
  }

  private void handle(Frame frame) throws ProtocolException {
    switch (frame.kind()) {
      case STDOUT ->
          write(
              frame,
              Objects.requireNonNullElse(terminal.json().out(), terminal.out()),
              "/dev/stdout");
      case STDERR -> write(frame, terminal.errors(), "/dev/stderr");
      case READ -> input.request(frame.offset(), ByteBuffer.wrap(frame.afterOffset()).getLong());
      case FLUSH -> send(Frame.of(Frame.Kind.ANSWER, ""));
      case QUESTION ->
          send(
              Frame.of(
                  Frame.Kind.ANSWER,
                  terminal.ask(frame.text(), false).map(it -> it ? "yes" : "no").orElse("")));
      case LIMIT -> {
        String[] words = frame.text().split(" ", 2);
        exitAfter(Long.parseLong(words[0]), Integer.parseInt(words[1]));
      }
      case EXIT -> exitCode.complete(Integer.valueOf(frame.text()));
      default -> throw new ProtocolException("the peer has sent " + frame.kind());
    }
  }

  private void write(Frame frame, PrintStream to, String device) {
    byte[] body = frame.body();
    int end = 0;
    while (body[end] != 0) {
      end++;
    }
    bookmark = end == 0 ? bookmark : new String(body, 0, end, UTF_8);
    to.write(body, end + 1, body.length - end - 1);
    // A closed terminal ends no run.
    if (body.length > end + 1 && to.checkError() && (!hadTerminal || Terminal.isOpen())) {
      send(Frame.of(Frame.Kind.SIGNAL, mayBePipe(device) ? ClientSignal.PIPE : ClientSignal.FULL));
    }
  }

  private static boolean mayBePipe(String device) {
    try {
      int type = (int) Files.getAttribute(Path.of(device), "unix:mode") & 0170000;
      return type == 0010000 || type == 0140000;
    } catch (IOException unknown) {
      return true;
    }
  }

  private Closeable handle(ClientSignal signal) {
    return isProcess ? Signals.handle(signal.name(), () -> forward(signal)) : () -> {};
  }

  private void forward(ClientSignal signal) {
    if (isAway) {
      terminal.say("your peer does not know of this signal. When it is back, see: grapevine jobs");
      exitCode.complete(signal.exitCode());
    } else if (signal == ClientSignal.TERM || interrupts.incrementAndGet() >= 3) {
      exitAfter(EXIT_SECONDS, signal.exitCode());
    }
    send(Frame.of(Frame.Kind.SIGNAL, signal));
  }

  private void exitAfter(long seconds, int code) {
    var _ = exitCode.completeOnTimeout(code, seconds, TimeUnit.SECONDS);
  }

  private void send(Frame frame) {
    try {
      frame.writeTo(connection);
    } catch (IOException lost) {
      // The thread that reads connects again, and the peer then asks for what it lacks.
    }
  }
}
