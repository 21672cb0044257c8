package io.grapevine.run.command;

import io.grapevine.cli.client.ChannelClient;
import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.coordination.channel.JobChannel;
import io.grapevine.run.console.OutputCursor;
import io.grapevine.run.console.OutputRecord;
import io.grapevine.run.console.RunInput;
import io.grapevine.run.console.StandardStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.util.Map;

/**
 * The standard streams of one job, for one thread in each direction. After a {@link PeerException}
 * that is temporary, repeat the call: it continues at the next byte.
 */
final class ConsoleClient {
  private static final String ATTEMPT = "Grapevine-Attempt";

  private final PeerClient peer;
  private final String job;
  private final Runnable onNewAttempt;
  private OutputCursor cursor = OutputCursor.START;

  // Guarded by this. The reader of the output tells the sender of the input.
  private int attempt;
  private boolean isOver;

  /**
   * @param onNewAttempt is called before the output of each attempt
   */
  ConsoleClient(PeerClient peer, String job, Runnable onNewAttempt) {
    this.peer = peer;
    this.job = job;
    this.onNewAttempt = onNewAttempt;
  }

  /**
   * Copies both outputs in their order. Those of a new attempt follow from their beginning.
   *
   * @param follow whether to return only when the job is over
   */
  void copyOutput(OutputStream out, OutputStream errors, boolean follow) throws IOException {
    String query = "?follow=" + follow + "&attempt=" + attempt();
    query += "&stdout=" + cursor.stdout() + "&stderr=" + cursor.stderr();
    try (InputStream answer = peer.open("GET", path("/output" + query), Map.of(), null)) {
      String number = String.valueOf(PeerClient.header(answer, ATTEMPT));
      if (notice(number.matches("[0-9]{1,9}") ? Integer.parseInt(number) : 0)) {
        cursor = OutputCursor.START;
        onNewAttempt.run();
      }
      OutputRecord record = new OutputRecord();
      while (record.readFrom(answer)) {
        OutputStream to = record.stream() == StandardStream.STDOUT ? out : errors;
        record.writeBodyTo(to);
        cursor = cursor.after(record);
        to.flush();
      }
    }
    if (follow) {
      end();
    }
  }

  /**
   * Sends the input to each attempt, and returns when the job is over. It learns of attempts from
   * {@link #copyOutput}, which must follow on another thread.
   *
   * @throws CommandException if an attempt cannot get its whole input; the job is cancelled then
   */
  void copyInput(InputSender input) throws IOException {
    int served;
    do {
      served = attempt();
      try (JobChannel channel = new ChannelClient(peer).open(job, RunInput.CHANNEL)) {
        input.send(channel);
      } catch (InputSender.InputLostException lost) {
        peer.call("POST", path("/cancel?signal=NONE"));
        throw new CommandException("The run is cancelled. " + lost.getMessage());
      } catch (PeerException refused) {
        if (refused.status() != HttpURLConnection.HTTP_CONFLICT) {
          throw refused;
        }
      }
    } while (awaitAttemptAfter(served));
  }

  private String path(String rest) {
    return "/api/v1/jobs/" + job + rest;
  }

  private synchronized int attempt() {
    return attempt;
  }

  /** Returns whether this is another attempt than before. */
  private synchronized boolean notice(int number) {
    boolean isNew = number != attempt;
    attempt = number;
    notifyAll();
    return isNew;
  }

  private synchronized void end() {
    isOver = true;
    notifyAll();
  }

  /** Returns false when the job is over. */
  private synchronized boolean awaitAttemptAfter(int served) throws InterruptedIOException {
    try {
      while (attempt == served && !isOver) {
        wait();
      }
      return !isOver;
    } catch (InterruptedException stopped) {
      throw new InterruptedIOException("The command was interrupted.");
    }
  }
}
