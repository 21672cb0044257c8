package io.grapevine.run.socket;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.run.terminal.WindowSize;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The peer's end of one command: the streams, the terminal and the signals of the client's process.
 * Safe for use by many threads.
 *
 * <p>A write waits while the client does not read, and only the threads of this session wait with
 * it. Once the client has gone, writes are discarded and {@link #isOver} holds. No thread of a
 * session is ever interrupted, since that would close the files that it shares with the peer.
 */
public final class Session {
  /** In place of an exit code, tells a client that {@code HAS_JAVA} to let Java do the command. */
  public static final int IN_JAVA = -1;

  /** The exit code when Grapevine has failed, and not the user's command; as with env(1). */
  public static final int FAILED = 125;

  private static final Duration HEARTBEAT = Duration.ofSeconds(1);

  /** The client's stdin cannot be read at the offset that was asked for. */
  public static final class InputException extends CommandException {
    private static final long serialVersionUID = 1L;

    public InputException(String message) {
      super(message);
    }
  }

  private final SocketChannel socket;
  private final OutputStream out;
  private final Invocation invocation;
  private final BooleanSupplier isPeerStopping;
  private final CompletableFuture<Boolean> over = new CompletableFuture<>();
  private final Map<Long, CompletableFuture<Frame>> reads = new ConcurrentHashMap<>();
  private final Queue<CompletableFuture<Frame>> questions = new ConcurrentLinkedQueue<>();
  private final ThreadLocal<String> nextBookmark = ThreadLocal.withInitial(() -> "");
  private volatile Consumer<ClientSignal> signals = signal -> exit(signal.exitCode());
  private volatile Consumer<byte[]> keys = _ -> {};
  private volatile Consumer<WindowSize> sizes = _ -> {};
  private volatile Runnable onOutputFailure = () -> {};
  private volatile @Nullable ClientSignal outputFailure;

  Session(
      SocketChannel socket,
      OutputStream out,
      Invocation invocation,
      BooleanSupplier isPeerStopping) {
    this.isPeerStopping = isPeerStopping;
    this.socket = socket;
    this.out = out;
    this.invocation = invocation;
    onEnd(this::cancelReplies);
  }

  public Invocation invocation() {
    return invocation;
  }

  /** The client's surroundings. Use {@link #ask} for questions, and not those of the terminal. */
  public Terminal terminal() throws IOException {
    return new Terminal(
        invocation.environment(),
        invocation.folder(),
        new Input(),
        new PrintStream(new Output(Frame.Kind.STDOUT), false, UTF_8),
        new PrintStream(new Output(Frame.Kind.STDERR), false, UTF_8),
        invocation.has(Invocation.Trait.INTERACTIVE));
  }

  /** Lets the client repeat its request with this bookmark if it loses the peer. */
  public void bookmark(String bookmark) {
    bookmarkNextWrite(bookmark);
    write(Frame.Kind.STDOUT, new byte[0], 0, 0);
  }

  /** As {@link #bookmark}, but it takes effect together with the next output of this thread. */
  public void bookmarkNextWrite(String bookmark) {
    nextBookmark.set(bookmark);
  }

  private void write(Frame.Kind stream, byte[] bytes, int offset, int length) {
    byte[] bookmark = nextBookmark.get().getBytes(UTF_8);
    nextBookmark.remove();
    ByteBuffer body = ByteBuffer.allocate(bookmark.length + 1 + length);
    send(new Frame(stream, body.put(bookmark).put((byte) 0).put(bytes, offset, length).array()));
  }

  private void send(Frame frame) {
    try {
      frame.writeTo(out);
    } catch (IOException gone) {
      close();
    }
  }

  /**
   * Waits for the bytes of the client's stdin that follow an offset. The client keeps its input, so
   * the same bytes can be read again, also by the next process of the peer.
   *
   * @param keepFrom the client may forget the input before this offset
   * @return no bytes at the end of the input
   * @throws InputException if they are forgotten or cannot be read
   */
  public byte[] read(long offset, long keepFrom) throws IOException {
    CompletableFuture<Frame> reply = reads.computeIfAbsent(offset, _ -> new CompletableFuture<>());
    send(
        Frame.of(
            Frame.Kind.READ, offset, ByteBuffer.allocate(Long.BYTES).putLong(keepFrom).array()));
    Frame frame = await(reply).orElseThrow(() -> new EOFException("The command has ended."));
    if (frame.kind() == Frame.Kind.INPUT) {
      return frame.afterOffset();
    }
    String error = new String(frame.afterOffset(), UTF_8);
    throw new InputException(
        error.isEmpty()
            ? "The command had to start again, and its input is too large to be sent twice. Put the"
                + " input into a file."
            : "Its input cannot be read: " + error);
  }

  /** Asks the person at the client's terminal for yes or no; empty if there is none. */
  public Optional<Boolean> ask(String question) {
    if (!invocation.has(Invocation.Trait.INTERACTIVE)) {
      return Optional.empty();
    }
    return request(Frame.of(Frame.Kind.QUESTION, Terminal.printable(question)))
        .map(Frame::text)
        .filter(answer -> !answer.isEmpty())
        .map("yes"::equals);
  }

  /** Waits until the client has written all output, so that {@link #outputFailure} is certain. */
  public void flush() {
    var _ = request(Frame.of(Frame.Kind.FLUSH, ""));
  }

  private Optional<Frame> request(Frame frame) {
    CompletableFuture<Frame> reply = new CompletableFuture<>();
    questions.add(reply);
    send(frame);
    return await(reply);
  }

  private Optional<Frame> await(CompletableFuture<Frame> reply) {
    if (isOver()) {
      cancelReplies();
    }
    return Optional.ofNullable(reply.exceptionally(_ -> null).join());
  }

  private void cancelReplies() {
    Stream.concat(reads.values().stream(), questions.stream()).forEach(it -> it.cancel(false));
  }

  /** {@code PIPE} or {@code FULL} once the client has failed to write its output. */
  public Optional<ClientSignal> outputFailure() {
    return Optional.ofNullable(outputFailure);
  }

  /** Replaces the reaction to signals, which at first is to exit. Each gets a thread of its own. */
  public void onSignal(Consumer<ClientSignal> handler) {
    signals = handler;
  }

  /** Calls an action, which must not wait, when the output fails or the session is over. */
  public void onChange(Runnable action) {
    onOutputFailure = action;
    onEnd(action);
  }

  /** Calls an action, which must not wait, when the session is over. */
  public void onEnd(Runnable action) {
    var _ = over.thenRun(action);
  }

  /** Makes the client's terminal raw. The listeners are called in the order of the events. */
  public void makeRaw(Consumer<byte[]> onKeys, Consumer<WindowSize> onResize) {
    keys = onKeys;
    sizes = onResize;
    send(Frame.of(Frame.Kind.MODE, "raw"));
  }

  /** Gives the terminal its settings back. Further keys are left for the user's shell. */
  public void restoreTerminal() {
    send(Frame.of(Frame.Kind.MODE, "cooked"));
  }

  /** Returns the user to the shell until {@code fg}. */
  public void suspend() {
    send(Frame.of(Frame.Kind.MODE, "suspend"));
  }

  /** Makes the client exit with a code after a time, even if the peer is gone by then. */
  public void limit(Duration time, int exitCode) {
    send(Frame.of(Frame.Kind.LIMIT, time.toSeconds() + " " + exitCode));
  }

  /** Ends the client's process. Only the first call counts. */
  public void exit(int code) {
    send(Frame.of(Frame.Kind.EXIT, code));
    over.complete(true);
    try {
      // Closing with unread input would reset the connection, and the client could lose the code.
      socket.shutdownOutput();
    } catch (IOException gone) {
      close();
    }
  }

  void fail(String message) {
    send(Frame.of(Frame.Kind.STDERR, "\0grapevine: " + message + "\n"));
    exit(FAILED);
  }

  /** Whether the client has exited, or the connection is lost. */
  public boolean isOver() {
    return over.isDone();
  }

  /** Whether the session is over because the peer stops, so that the client is still there. */
  public boolean isCutOff() {
    return isPeerStopping.getAsBoolean();
  }

  void close() {
    over.complete(true);
    CommandServer.close(socket);
  }

  /** Handles the client's frames until the connection ends. */
  void receive(DataInputStream in) throws IOException {
    Thread.ofVirtual().name("grapevine-heartbeat").start(this::beat);
    while (true) {
      Frame frame = Frame.read(in, Frame.BODY_MAX);
      switch (frame.kind()) {
        case INPUT, INPUT_FAILED ->
            Optional.ofNullable(reads.remove(frame.offset())).ifPresent(it -> it.complete(frame));
        case ANSWER -> Optional.ofNullable(questions.poll()).ifPresent(it -> it.complete(frame));
        case KEYS -> keys.accept(frame.body());
        case WINDOW -> WindowSize.parse(frame.text()).ifPresent(sizes);
        case SIGNAL -> receive(ClientSignal.valueOf(frame.text()));
        default -> throw new ProtocolException("a client has sent a frame of the peer");
      }
    }
  }

  private void receive(ClientSignal signal) {
    if (signal == ClientSignal.PIPE || signal == ClientSignal.FULL) {
      outputFailure = signal;
      onOutputFailure.run();
    } else {
      Thread.ofVirtual().name("grapevine-signal").start(() -> signals.accept(signal));
    }
  }

  /** Waits for some time. Returns false at once if the session is over. */
  public boolean pause(Duration time) {
    try {
      return !over.get(time.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException passed) {
      return true;
    } catch (InterruptedException | ExecutionException stopping) {
      return false;
    }
  }

  private void beat() {
    while (pause(HEARTBEAT)) {
      bookmark("");
    }
  }

  private final class Output extends OutputStream {
    private final Frame.Kind stream;

    Output(Frame.Kind stream) {
      this.stream = stream;
    }

    @Override
    public void write(int value) {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      for (int done = 0; done < length; done += Frame.PIECE_MAX) {
        Session.this.write(stream, bytes, offset + done, Math.min(Frame.PIECE_MAX, length - done));
      }
    }
  }

  /** The whole input, which the client keeps in case that it has to repeat its request. */
  private final class Input extends InputStream {
    private ByteBuffer piece = ByteBuffer.allocate(0);
    private long position;

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      if (length == 0) {
        return 0;
      } else if (!piece.hasRemaining()) {
        piece = ByteBuffer.wrap(Session.this.read(position, 0));
        position += piece.remaining();
      }
      int count = Math.min(length, piece.remaining());
      piece.get(bytes, offset, count);
      return count == 0 ? -1 : count;
    }
  }
}
