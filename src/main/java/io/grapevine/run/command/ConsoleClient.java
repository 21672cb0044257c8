package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The standard streams of one job. After a {@link PeerException} that is temporary, call {@code
 * copy} again: it continues at the next byte.
 */
final class ConsoleClient {
  private static final String ATTEMPT = "Grapevine-Attempt";
  private static final int PIECE_MAX = 60 << 10;

  /** Input that is kept for a command that starts again on another machine. */
  private static final int KEPT_MAX = 16 << 20;

  private final PeerClient peer;
  private final String path;

  // Guarded by this. The followers of the output tell the sender of the input.
  private int latestAttempt;
  private boolean isOver;
  private boolean isInputDropped;

  ConsoleClient(PeerClient peer, String job) {
    this.peer = peer;
    this.path = "/api/v1/jobs/" + job;
  }

  /**
   * @param name "stdout" or "stderr"
   */
  Output output(String name, OutputStream to) {
    return new Output(name, to);
  }

  /** Needs an {@link Output} that follows, to learn of a new attempt. */
  Input input(InputStream from) {
    return new Input(from);
  }

  private static int attemptOf(InputStream answer) {
    String number = String.valueOf(PeerClient.header(answer, ATTEMPT));
    return number.matches("[0-9]{1,9}") ? Integer.parseInt(number) : 0;
  }

  private synchronized void notice(int attempt) throws IOException {
    if (latestAttempt != 0 && attempt > latestAttempt && isInputDropped) {
      peer.call("POST", path + "/cancel?signal=NONE");
      throw new CommandException(
          "The command had to start again, and its input is too large to be sent twice. The run is"
              + " cancelled. Put the input into a file.");
    }
    latestAttempt = Math.max(latestAttempt, attempt);
    notifyAll();
  }

  private synchronized void end() {
    isOver = true;
    notifyAll();
  }

  /** One of the two outputs. That of a new attempt follows from its beginning. */
  final class Output {
    private final String name;
    private final OutputStream to;

    private int attempt;
    private long offset;

    private Output(String name, OutputStream to) {
      this.name = name;
      this.to = to;
    }

    /**
     * @param follow whether to return only when the job is over
     */
    void copy(boolean follow) throws IOException {
      String query = "?follow=" + follow + "&attempt=" + attempt + "&offset=" + offset;
      try (InputStream answer = peer.open("GET", path + "/" + name + query, Map.of(), null)) {
        int number = attemptOf(answer);
        notice(number);
        if (number != attempt) {
          offset = 0;
        }
        attempt = number;
        byte[] buffer = new byte[PIECE_MAX];
        for (int count = answer.read(buffer); count >= 0; count = answer.read(buffer)) {
          to.write(buffer, 0, count);
          offset += count;
          to.flush();
        }
      }
      if (follow) {
        end();
      }
    }
  }

  /** The input. Its fields are guarded by the client. */
  final class Input {
    private final InputStream from;

    /** An empty piece is the end. */
    private final List<byte[]> pieces = new ArrayList<>();

    private @Nullable Thread reader;
    private int attempt;
    private int next;
    private long offset;

    /** Whether the attempt takes no more. */
    private boolean isClosed;

    private Input(InputStream from) {
      this.from = from;
    }

    /** Sends the input to each attempt, and returns when the job is over. */
    void copy() throws IOException {
      if (reader == null) {
        reader = Thread.ofPlatform().daemon().name("run-input").start(this::read);
      }
      for (byte[] piece = awaitPiece(); piece != null; piece = awaitPiece()) {
        byte[] body = piece;
        String query = "?attempt=" + attempt + "&offset=" + offset + "&end=" + (body.length == 0);
        Map<String, String> type = Map.of("Content-Type", "application/octet-stream");
        try (InputStream answer =
            peer.open("POST", path + "/stdin" + query, type, out -> out.write(body))) {
          sent(attemptOf(answer), body.length);
        } catch (PeerException refused) {
          if (refused.status() != HttpURLConnection.HTTP_CONFLICT) {
            throw refused;
          }
          isClosed = true;
        }
      }
    }

    private void sent(int to, int count) {
      synchronized (ConsoleClient.this) {
        attempt = to;
        offset += count;
        next++;
        if (offset > KEPT_MAX) {
          isInputDropped = true;
          pieces.subList(0, next).clear();
          next = 0;
        }
        ConsoleClient.this.notifyAll();
      }
    }

    private byte @Nullable [] awaitPiece() throws InterruptedIOException {
      synchronized (ConsoleClient.this) {
        while (!isOver) {
          if (attempt != 0 && latestAttempt > attempt) {
            if (isInputDropped) {
              break;
            }
            attempt = latestAttempt;
            next = 0;
            offset = 0;
            isClosed = false;
          }
          if (!isClosed && next < pieces.size()) {
            return pieces.get(next);
          }
          await();
        }
        return null;
      }
    }

    /** A read may block for ever, so it has a thread of its own. It stays one piece ahead. */
    private void read() {
      byte[] buffer = new byte[PIECE_MAX];
      try {
        for (int count = from.read(buffer); count >= 0; count = from.read(buffer)) {
          if (count > 0) {
            add(Arrays.copyOf(buffer, count));
          }
        }
      } catch (IOException closed) {
        // The terminal is gone, which ends the input.
      }
      synchronized (ConsoleClient.this) {
        pieces.add(new byte[0]);
        ConsoleClient.this.notifyAll();
      }
    }

    private void add(byte[] piece) throws InterruptedIOException {
      synchronized (ConsoleClient.this) {
        while (next + 1 < pieces.size()) {
          await();
        }
        pieces.add(piece);
        ConsoleClient.this.notifyAll();
      }
    }

    @SuppressWarnings("WaitNotInLoop") // The callers loop.
    private void await() throws InterruptedIOException {
      try {
        ConsoleClient.this.wait();
      } catch (InterruptedException stopped) {
        throw new InterruptedIOException("The command was interrupted.");
      }
    }
  }
}
