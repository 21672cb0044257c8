package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.cli.client.ChannelClient;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.coordination.channel.JobChannel;
import io.grapevine.job.StopSignal;
import io.grapevine.run.terminal.TerminalMode;
import io.grapevine.run.terminal.WindowSize;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects the terminal of this process with that of a run. Keys and output travel as the run's
 * input and output, so they outlast a lost connection. The size and the mode have channels.
 */
final class RunTerminal implements KeystrokeFilter.Target, AutoCloseable {
  private static final byte CTRL_BACKSLASH = 28;
  private static final long MODE_SECONDS = 3;
  private static final long RETRY_MILLIS = 1000;

  private final Terminal terminal;
  private final ChannelClient channels;
  private final RunRecord run;
  private final Interrupts interrupts;
  private final RawTerminal raw;
  private final TypedKeys keys = new TypedKeys();

  /** The latest size, until it is on its way. */
  private final BlockingQueue<WindowSize> sizes = new ArrayBlockingQueue<>(1);

  private final Thread resizer = Thread.ofPlatform().daemon().unstarted(this::sendSizes);
  private volatile @Nullable WindowSize size;
  private volatile boolean hasTyped;
  private boolean endsWithInterrupt;

  RunTerminal(Terminal terminal, PeerClient peer, RunRecord run, Interrupts interrupts) {
    this.terminal = terminal;
    this.channels = new ChannelClient(peer);
    this.run = run;
    this.interrupts = interrupts;
    this.raw = new RawTerminal(terminal);
    this.size = run.window;
  }

  /** Refuses options that contradict each other. */
  static void requireValid(Arguments arguments) throws UsageException {
    if (arguments.has(RunOption.TTY) && arguments.has(RunOption.NO_TTY)) {
      throw new UsageException("-t asks for a terminal, and -T for none. Leave one out.");
    } else if (arguments.has(RunOption.TTY) && arguments.has(RunOption.EACH)) {
      throw new UsageException("The items of a sweep have no terminal. Leave -t out.");
    }
  }

  /** Asks for a terminal in the payload of a single run, if it is to have one. */
  static void request(Terminal terminal, RunRecord run, Map<String, Object> payload)
      throws UsageException {
    Arguments arguments = run.arguments();
    boolean hasKeys =
        payload.containsKey("stdin") && LocalTerminal.isTerminal(terminal, LocalTerminal.INPUT);
    boolean isUsual =
        hasKeys
            && !terminal.json().isOn()
            && LocalTerminal.isTerminal(terminal, LocalTerminal.OUTPUT);
    if (!arguments.has(RunOption.TTY) && (!isUsual || arguments.has(RunOption.NO_TTY))) {
      return;
    }
    WindowSize size = LocalTerminal.get().size().orElse(WindowSize.DEFAULT);
    run.window = hasKeys ? size : null;
    // Errors that are redirected here stay apart there.
    payload.put(
        "terminal",
        Map.of("size", size.toString(), "stderr", !isUsual || LocalTerminal.hasErrors()));
    Map<Object, Object> variables =
        new HashMap<>((Map<?, ?>) payload.getOrDefault("env", Map.of()));
    for (String name : new String[] {"TERM", "COLORTERM", "NO_COLOR"}) {
      terminal.variable(name).ifPresent(value -> variables.putIfAbsent(name, value));
    }
    payload.put("env", variables);
  }

  /** The surroundings whose input and output are to be connected with the run's. */
  Terminal streams() {
    return terminal.withInput(keys).withOutput(raw.screen(), terminal.errors());
  }

  /** Takes the terminal, until this is closed or the output of the run is over. */
  void start(BooleanSupplier isOver) {
    resizer.start();
    raw.start(new RawTerminal.Listener(new KeystrokeFilter(this), this::resize, keys::end), isOver);
  }

  /** Prepares for a new attempt, whose terminal has the size of the payload. */
  void restart() {
    raw.resetScreen();
    WindowSize now = size;
    if (now != null) {
      boolean _ = sizes.offer(now);
    }
  }

  /** Whether the user has typed more than Enter. */
  boolean hasTyped() {
    return hasTyped;
  }

  private void resize(WindowSize to) {
    if (!to.equals(size)) {
      size = to;
      sizes.clear();
      boolean _ = sizes.offer(to);
    }
  }

  private void sendSizes() {
    try {
      while (true) {
        WindowSize next = sizes.take();
        try {
          String _ = ask("resize/" + next);
        } catch (IOException failed) {
          if (failed instanceof PeerException lost && lost.isTemporary() && sizes.offer(next)) {
            Thread.sleep(RETRY_MILLIS);
          }
        }
      }
    } catch (InterruptedException closed) {
      // The run is over.
    }
  }

  private String ask(String name) throws IOException {
    try (JobChannel channel = channels.open(run.id, name)) {
      return new String(channel.input().readNBytes(32), US_ASCII);
    }
  }

  @Override
  public TerminalMode mode() {
    var answer = new FutureTask<>(() -> TerminalMode.valueOf(ask("terminal-mode")));
    Thread.ofPlatform().daemon().start(answer);
    try {
      return answer.get(MODE_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException | InterruptedException unknown) {
      // A lost connection must not turn Ctrl+C against a session in which the user works.
      return hasTyped ? TerminalMode.KEYS : TerminalMode.ORDINARY;
    }
  }

  @Override
  public void send(byte[] typed) {
    hasTyped |= !new String(typed, US_ASCII).matches("[\r\n]*");
    byte last = typed[typed.length - 1];
    if (endsWithInterrupt != (last == KeystrokeFilter.CTRL_C || last == CTRL_BACKSLASH)) {
      endsWithInterrupt = !endsWithInterrupt;
      run.noteLastKey(endsWithInterrupt);
    }
    keys.add(typed);
  }

  @Override
  public void stop(StopSignal signal) {
    terminal.errors().print("^C");
    terminal.errors().flush();
    // The peer may not answer, and the next key must still be read.
    Thread.ofPlatform().daemon().start(() -> interrupts.send(signal));
  }

  @Override
  public void leave() {
    close();
    // As after SIGTERM, this cancels the run and waits a few seconds for its files.
    System.exit(RunRecord.CANCELLED);
  }

  @Override
  public void suspend() {
    terminal.say(run + " goes on. Return to it with fg.");
    raw.suspend();
  }

  @Override
  public void hint() {
    terminal.say("Ctrl+C goes to the program. To end " + run + ", type Enter ~ .");
  }

  @Override
  public void close() {
    raw.close();
    resizer.interrupt();
  }
}
