package io.grapevine.coordination.tree;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DurationText;
import io.grapevine.job.data.JsonText;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.limits.BoundedMap;
import io.grapevine.limits.HeapBudget;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.exc.UnrecognizedPropertyException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reads a list of children entry by entry, so that a list of any size needs little memory. Not
 * thread-safe.
 *
 * <p>In the {@link ListTypes#CHILDREN} format, each entry is one line of JSON. If a payload is
 * large or is not JSON, the line gives its size in bytes and the payload follows the line. The last
 * step is the final entry:
 *
 * <pre>
 * {"type":"count","payload":"a text","maxAttempts":5}
 * {"type":"count","mediaType":"text/plain","size":6}
 * a file
 * {"type":"sum","last":true,"payload":{"unit":"words"},"resultsIn":"counts"}
 * </pre>
 *
 * <p>The files of all children are attached to the list, without duplicates. An entry refers to
 * them by index, as in <code>{"payload":{"video":null},"files":{"/video":0}}</code>.
 *
 * <p>In the formats {@link ListTypes#ITEMS} and {@link ListTypes#TEXT_ITEMS}, each line is the
 * payload of an item.
 */
public final class ChildList {
  /** Maximum size of a batch item, in bytes. */
  public static final int MAX_ITEM_SIZE = 1 << 20;

  /**
   * Maximum number of files per entry. A last step additionally receives the files of the results.
   */
  private static final int MAX_CHILD_FILES = 10_000;

  /** Maximum number of files across all entries. */
  private static final int MAX_ALL_FILES = 500_000;

  /**
   * Number of file entries that are read per block, and also the number of blocks that are cached.
   */
  private static final int BLOCK = 32;

  private static final int MAX_LINE_SIZE = MAX_ITEM_SIZE + (64 << 10);

  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(
              DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
              DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .changeDefaultPropertyInclusion(it -> it.withValueInclusion(JsonInclude.Include.NON_NULL))
          .build();

  private final Content list;
  private final WorkType defaultType;
  private final InputStream in;
  private long offset;
  private int allFiles;

  /**
   * The byte offset of each block in the serialized file list. Computed when a file is first
   * needed.
   */
  private final List<Long> blockStarts = new ArrayList<>();

  private final Map<Integer, List<FileEntry>> blocks = new BoundedMap<>(BLOCK);

  /**
   * One line of the list. A handler can set only these fields, so it cannot refer to another job, a
   * key or a webhook.
   */
  private record Line(
      @Nullable String type,
      @Nullable JsonNode payload,
      @Nullable String mediaType,
      @Nullable Long size,
      @Nullable Map<String, Integer> files,
      @Nullable Boolean last,
      @Nullable String resultsIn,
      @Nullable String timeout,
      @Nullable String attemptTimeout,
      @Nullable String delay,
      @Nullable Integer maxAttempts,
      @Nullable Backoff backoff,
      @Nullable Delivery delivery,
      @Nullable Needs requirements) {}

  private record Backoff(String initial, @Nullable String max) {}

  private record Needs(@Nullable List<Need> hard, @Nullable List<Need> soft) {}

  private record Need(String attribute, Comparison is, String value) {}

  /** Thrown if an entry is invalid. The message describes the problem. */
  public static final class MalformedListException extends IOException {
    MalformedListException(String detail) {
      super(detail);
    }
  }

  /**
   * @param defaultType the default work type for entries that do not specify one
   * @param from the position at which to start reading: 0, or an earlier {@link #offset}
   */
  public ChildList(Content list, WorkType defaultType, long from) throws IOException {
    this.list = list;
    this.defaultType = defaultType;
    this.in = new BufferedInputStream(list.bytes().stream());
    skip(from);
  }

  /** The position of the next entry, in bytes. */
  public long offset() {
    return offset;
  }

  /** The next entry; null at the end. */
  public @Nullable Child next() throws IOException {
    byte[] line = readLine();
    if (line.length == 0) {
      return null;
    }
    if (!ListTypes.isChildren(list.mediaType())) {
      String mediaType = ListTypes.ofItems(list.mediaType());
      return new Child(defaultType, Content.of(mediaType, line), JobOptions.DEFAULTS);
    }
    try {
      Line entry = JSON.readValue(line, Line.class);
      return new Child(
          entry.type() == null ? defaultType : new WorkType(entry.type()),
          payload(entry),
          options(entry),
          Objects.equals(entry.last(), true),
          entry.resultsIn());
    } catch (UnrecognizedPropertyException unknown) {
      throw new MalformedListException(
          "has the member %s, which is not allowed for a child"
              .formatted(unknown.getPropertyName()));
    } catch (HeapBudget.NoMemoryException busy) {
      throw busy;
    } catch (UncheckedIOException unreadable) {
      throw unreadable.getCause();
    } catch (RuntimeException wrong) {
      throw new MalformedListException(
          "is malformed: "
              + (wrong instanceof JacksonException json
                  ? json.getOriginalMessage()
                  : wrong.getMessage()));
    }
  }

  private byte[] readLine() throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    byte[] block = new byte[256];
    for (boolean isWhole = false; !isWhole; ) {
      in.mark(block.length);
      int count = in.readNBytes(block, 0, block.length);
      int used = 0;
      int kept = 0;
      while (used < count && !isWhole) {
        byte next = block[used++];
        isWhole = next == '\n' && line.size() + kept > 0;
        if (next != '\n' && next != '\r') {
          block[kept++] = next;
        }
      }
      in.reset();
      skip(used);
      line.write(block, 0, kept);
      isWhole |= count == 0;
      if (line.size() > MAX_LINE_SIZE) {
        throw new MalformedListException("has more than " + MAX_ITEM_SIZE + " bytes on one line");
      }
    }
    return line.toByteArray();
  }

  private void skip(long bytes) throws IOException {
    in.skipNBytes(bytes);
    offset += bytes;
  }

  private Content payload(Line entry) throws IOException {
    Content body = body(entry);
    if (entry.files() == null || entry.files().isEmpty()) {
      return body;
    }
    allFiles += entry.files().size();
    if (entry.files().size() > MAX_CHILD_FILES || allFiles > MAX_ALL_FILES) {
      throw new MalformedListException(
          "exceeds the limit of %s files per entry or %s files per list"
              .formatted(MAX_CHILD_FILES, MAX_ALL_FILES));
    }
    List<FileEntry> files = new ArrayList<>();
    for (Map.Entry<String, Integer> file : entry.files().entrySet()) {
      files.add(file(file.getValue()).at(file.getKey()));
    }
    Content payload = Content.of(body.mediaType(), body.body(), FileList.of(files));
    FilePlaces.check(payload);
    return payload;
  }

  private FileEntry file(int index) throws IOException {
    if (blockStarts.isEmpty()) {
      findBlocks();
    }
    List<FileEntry> block =
        index < 0 || index / BLOCK >= blockStarts.size()
            ? List.of()
            : blocks.computeIfAbsent(
                index / BLOCK,
                it -> list.files().streamFrom(blockStarts.get(it)).limit(BLOCK).toList());
    if (Math.floorMod(index, BLOCK) >= block.size()) {
      throw new MalformedListException(
          "refers to file %s, which is not in the list".formatted(index));
    }
    return block.get(index % BLOCK);
  }

  private void findBlocks() throws IOException {
    Bytes text = list.files().text().bytes();
    blockStarts.add(0L);
    for (long position = 0, lines = 0; position < text.size(); ) {
      for (byte next : text.pieceAt(position)) {
        position++;
        if (next == '\n' && ++lines % BLOCK == 0) {
          blockStarts.add(position);
        }
      }
    }
  }

  private Content body(Line entry) throws IOException {
    if (entry.size() == null) {
      return Content.of(Content.JSON, JSON.writeValueAsBytes(entry.payload()));
    }
    long size = entry.size();
    String mediaType = Objects.requireNonNullElse(entry.mediaType(), Content.BINARY);
    if (size < 0 || size > list.bytes().size() - offset || !mediaType.matches("[ -~]+")) {
      throw new MalformedListException("has an invalid size or mediaType");
    }
    Bytes bytes = list.bytes().slice(offset, offset + size);
    if (bytes.isLarge()) {
      skip(size);
    } else {
      bytes = Bytes.wrap(in.readNBytes((int) size));
      offset += size;
    }
    Content payload = Content.of(ListTypes.plainMediaType(mediaType), Blob.of(bytes));
    if (payload.isJson() && !JsonText.isWellFormed(bytes)) {
      throw new MalformedListException(
          "has a payload that is declared as JSON but is not valid JSON");
    }
    return payload;
  }

  private static JobOptions options(Line entry) {
    JobOptionsBuilder options =
        JobOptions.withDelivery(entry.delivery())
            .timeout(duration(entry.timeout()))
            .attemptTimeout(duration(entry.attemptTimeout()))
            .delay(duration(entry.delay()))
            .maxAttempts(entry.maxAttempts());
    if (entry.backoff() != null) {
      Duration initial = DurationText.parse(entry.backoff().initial());
      options.backoff(BackoffPolicy.of(initial, duration(entry.backoff().max())));
    }
    if (entry.requirements() != null) {
      options.requirements(
          new Requirements(
              requirements(entry.requirements().hard()),
              requirements(entry.requirements().soft())));
    }
    return options.build();
  }

  private static @Nullable Duration duration(@Nullable String text) {
    return text == null ? null : DurationText.parse(text);
  }

  private static List<Requirement> requirements(@Nullable List<Need> needs) {
    return needs == null
        ? List.of()
        : needs.stream()
            .map(
                it ->
                    new Requirement(
                        it.attribute(),
                        Objects.requireNonNull(it.is(), "a requirement needs the member 'is'"),
                        it.value()))
            .toList();
  }

  /** Serializes children into an in-memory list. Their files are referenced, not copied. */
  public static Content of(List<Child> children) {
    ByteArrayOutputStream lines = new ByteArrayOutputStream();
    List<FileEntry> files = new ArrayList<>();
    Map<List<Object>, Integer> indexes = new HashMap<>();
    for (Child child : children) {
      Map<String, Integer> own = new LinkedHashMap<>();
      for (FileEntry file : child.payload().files()) {
        int index =
            indexes.computeIfAbsent(
                List.of(file.name(), file.mediaType(), file.blob().digest()), _ -> files.size());
        if (index == files.size()) {
          files.add(file.at("/" + index));
        }
        own.put(file.place(), index);
      }
      write(child, own, lines);
    }
    return Content.of(ListTypes.CHILDREN, Blob.of(lines.toByteArray()), FileList.of(files));
  }

  private static void write(Child child, Map<String, Integer> files, ByteArrayOutputStream list) {
    Bytes body = child.payload().body().bytes();
    JobOptions options = child.options();
    BackoffPolicy backoff = options.backoff();
    Requirements needs = options.requirements();
    list.writeBytes(
        JSON.writeValueAsBytes(
            new Line(
                child.type().name(),
                null,
                child.payload().files().isLone() ? null : child.payload().mediaType(),
                body.size(),
                files.isEmpty() ? null : files,
                child.isLast(),
                child.resultsIn(),
                Objects.toString(options.timeout(), null),
                Objects.toString(options.attemptTimeout(), null),
                Objects.toString(options.delay(), null),
                options.maxAttempts(),
                backoff == null
                    ? null
                    : new Backoff(backoff.initial().toString(), backoff.max().toString()),
                options.namedDelivery(),
                needs.isEmpty() ? null : new Needs(needs(needs.hard()), needs(needs.soft())))));
    list.write('\n');
    list.writeBytes(body.array());
    list.write('\n');
  }

  private static List<Need> needs(List<Requirement> requirements) {
    return requirements.stream()
        .map(it -> new Need(it.attribute(), it.comparison(), it.value()))
        .toList();
  }
}
