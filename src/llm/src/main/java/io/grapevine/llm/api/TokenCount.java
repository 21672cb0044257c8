package io.grapevine.llm.api;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.grapevine.job.data.Bytes;
import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Counts the tokens of an answer while it passes, in any of the APIs. Of each figure the largest
 * counts, since a client can have smaller ones echoed. The sizes of request and answer bound them,
 * since a worker can state any. For one thread.
 */
final class TokenCount {
  /** What a template or a small picture adds to a request. */
  static final long TEMPLATE_TOKENS = 2048;

  /** Most of a larger request is pictures or sound, whose bytes say nothing of their tokens. */
  static final int MAX_ESTIMATE = 32_768;

  private static final int BYTES_PER_TOKEN = 4;
  private static final int MAX_MATCH_LENGTH = 40;

  /** The end of an event, which is about one token; of a stream; or a figure. */
  private static final Pattern NEWS =
      Pattern.compile(
          """
          (?<event>}\\r?\\n) | (?<=\\n) (?<end>data:\\s?\\[DONE] | event:\\s?(message_stop|response\\.completed))
          | "(?: (?<input>prompt_tokens|input_tokens|prompt_eval_count) | (?<cached>cache_read_input_tokens)
            | (?<output>completion_tokens|output_tokens|eval_count) )":\\s?(?<count>[0-9]{1,9})
          """,
          Pattern.COMMENTS);

  private String tail = "";
  private boolean hasEnded;
  private long size;
  private long events;
  private long input;
  private long cached;
  private long output;

  void add(Bytes answer) {
    try {
      answer.forEachPiece(this::add);
    } catch (IOException unreadable) {
      // The client does not get the rest either.
    }
  }

  private void add(byte[] piece) {
    size += piece.length;
    String text = tail + new String(piece, ISO_8859_1);
    for (Matcher news = NEWS.matcher(text); news.find(); ) {
      if (news.end() > tail.length()) {
        input = larger(input, news, "input");
        cached = larger(cached, news, "cached");
        output = larger(output, news, "output");
        events += news.group("event") == null ? 0 : 1;
        // Clients hang up at the last event, before the job is over.
        hasEnded |= news.group("end") != null;
      }
    }
    tail = text.substring(Math.max(0, text.length() - MAX_MATCH_LENGTH));
  }

  private static long larger(long known, Matcher news, String figure) {
    return news.group(figure) == null
        ? known
        : Math.max(known, Long.parseLong(news.group("count")));
  }

  /** The tokens of a request with so many bytes; at least an estimate for a broken answer. */
  long input(long bytes, boolean isWhole) {
    long stated = Math.min(input + cached, bytes + TEMPLATE_TOKENS);
    long estimate = Math.min(bytes / BYTES_PER_TOKEN, MAX_ESTIMATE);
    return (isWhole || hasEnded) && stated > 0 ? stated : Math.max(stated, estimate);
  }

  /** The tokens of the answer; likewise. */
  long output(boolean isWhole) {
    long stated = Math.min(output, size);
    return (isWhole || hasEnded) && stated + input > 0 ? stated : Math.max(stated, events);
  }
}
