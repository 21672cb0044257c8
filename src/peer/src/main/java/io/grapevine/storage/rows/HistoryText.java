package io.grapevine.storage.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.store.EventCodec;
import io.grapevine.coordination.store.Success;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.StoreException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;

/**
 * Encodes a job's history as text. Each event is one line: a CRC-32C as eight hexadecimal digits,
 * followed by the event's JSON. The checksum also covers the line number, so a missing line is
 * detected, and the lines before a corrupt one remain readable. The three events that end a typical
 * successful job share one line; see {@link Success}.
 */
public final class HistoryText {

  private static final int CHECKSUM_LENGTH = 8;

  /** The prefix that identifies the JSON of a {@link Success}. */
  private static final String SUCCESS = "=";

  private HistoryText() {}

  /** Encodes an event as a line, including the line break. The submission is line 0. */
  public static String line(int number, JobEvent event) {
    return line(number, EventCodec.encode(event));
  }

  private static String line(int number, String encoded) {
    String json = WellFormedText.of(encoded);
    return checksum(number, json) + json + "\n";
  }

  /**
   * Encodes events as the lines to append to a history.
   *
   * @param after the job's state after applying the events
   */
  static String lines(int firstNumber, List<JobEvent> events, Job after) {
    Optional<Success> success = Success.of(events, after);
    if (success.isPresent()) {
      return line(firstNumber, SUCCESS + EventCodec.encode(success.get()));
    }
    StringBuilder text = new StringBuilder();
    for (int place = 0; place < events.size(); place++) {
      text.append(line(firstNumber + place, events.get(place)));
    }
    return text.toString();
  }

  private static String checksum(int number, String json) {
    byte[] place = ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    return HexFormat.of().toHexDigits((int) Columns.checksum(place, json.getBytes(UTF_8)));
  }

  /**
   * Decodes the first {@code maxEvents} lines of a history. The result contains at least the
   * submission.
   *
   * @throws StoreException if a newer version wrote it
   * @throws DamagedJobException if one of these events is damaged
   */
  public static List<JobEvent> read(int version, String text, int maxEvents) {
    if (version > EventCodec.VERSION) {
      throw new StoreException(
          ("The store holds events of version %s, and this version of Grapevine reads version %s."
                  + " Run the Grapevine version that wrote the events, or a newer one.")
              .formatted(version, EventCodec.VERSION));
    }
    List<JobEvent> events = new ArrayList<>();
    List<String> lines = text.lines().limit(maxEvents).toList();
    for (int number = 0; number < lines.size(); number++) {
      events.addAll(events(number, lines.get(number), events));
    }
    if (version < 1 || events.isEmpty()) {
      throw new DamagedJobException(
          "The store holds a job whose history is empty or has an invalid version");
    }
    return events;
  }

  /**
   * Decodes one line. An unknown event type with a valid checksum was written by a newer version,
   * and yields an empty list.
   */
  private static List<JobEvent> events(int number, String line, List<JobEvent> earlier) {
    String json = line.substring(Math.min(CHECKSUM_LENGTH, line.length()));
    if (!line.startsWith(checksum(number, json))) {
      throw new DamagedJobException("The store holds an event that does not match its checksum");
    }
    try {
      return json.startsWith(SUCCESS)
          ? EventCodec.decode(json.substring(SUCCESS.length()), Success.class)
              .events(UnfinishedJob.fold(earlier))
          : List.of(EventCodec.decode(json));
    } catch (EventCodec.UnknownKindException _) {
      return List.of();
    } catch (IllegalArgumentException | NoSuchElementException damaged) {
      throw new DamagedJobException(
          "The store holds an event that cannot be read: " + damaged.getMessage(), damaged);
    }
  }

  /** Returns the first line of a history, which is stored separately because it never changes. */
  static String submission(String history) {
    return history.substring(0, history.indexOf('\n') + 1);
  }

  public static String afterSubmission(String history) {
    return history.substring(history.indexOf('\n') + 1);
  }
}
