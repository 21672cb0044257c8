package io.grapevine.storage.jobs;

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
 * The stored form of a history. It has a line for each event: eight hexadecimal digits of a
 * CRC-32C, and the event's JSON. The checksum covers the number of the line too, so a line that is
 * missing is noticed, and the lines before a damaged one can still be read. The usual last three
 * events share one line; see {@link Success}.
 */
final class HistoryText {

  private static final int CHECKSUM_LENGTH = 8;

  /** Marks the JSON of a {@link Success}. */
  private static final String SUCCESS = "=";

  private HistoryText() {}

  /** The line of an event, with its line break. The submission has the number 0. */
  static String line(int number, JobEvent event) {
    return line(number, EventCodec.encode(event));
  }

  private static String line(int number, String encoded) {
    String json = WellFormedText.of(encoded);
    return checksum(number, json) + json + "\n";
  }

  /**
   * The lines of further events.
   *
   * @param after the job with these events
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
   * Reads the first events of a history, which has at least its submission.
   *
   * @throws StoreException if a newer version wrote it
   * @throws DamagedJobException if one of these events is damaged
   */
  static List<JobEvent> read(int version, String text, int maxEvents) {
    if (version > EventCodec.VERSION) {
      throw new StoreException(
          ("The store holds events of version %s, and this version of Grapevine reads version %s."
                  + " Start the version that wrote them, or a newer one.")
              .formatted(version, EventCodec.VERSION));
    }
    List<JobEvent> events = new ArrayList<>();
    List<String> lines = text.lines().limit(maxEvents).toList();
    for (int number = 0; number < lines.size(); number++) {
      events.addAll(events(number, lines.get(number), events));
    }
    if (version < 1 || events.isEmpty()) {
      throw new DamagedJobException("The store holds a job without a history of a known version");
    }
    return events;
  }

  /** Empty for an event of a newer version. Its checksum shows that it is no damage. */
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

  /** The first line of a history, which is stored apart from the others since it never changes. */
  static String submission(String history) {
    return history.substring(0, history.indexOf('\n') + 1);
  }

  static String afterSubmission(String history) {
    return history.substring(history.indexOf('\n') + 1);
  }
}
