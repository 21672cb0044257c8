package io.grapevine.run.merge;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grapevine.files.Tree.Change;
import io.grapevine.job.data.Digest;
import io.grapevine.run.merge.Conflict.Reason;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The write-ahead log of a {@link SweepMerge}: one file to which events are appended, each with its
 * length and its digest. A reader stops at a torn event, and the next append overwrites it. Several
 * processes may take turns; each reads only what the others have added.
 */
final class SweepJournal {
  /** Something that has happened to the files of a sweep. Items count from 0. */
  sealed interface Event {}

  /**
   * The result of an item has arrived. It replaces an earlier one of that item.
   *
   * @param result identifies the result
   * @param changes those that the rules allow, by path, with the times that they get here
   * @param barred as for a {@link MergePlan}
   * @param refused the paths that the item had no right to change
   * @param spared the paths that it has deleted although they are not its own
   * @param staysApart whether all its files go to its own directory
   */
  record Arrived(
      int item,
      String result,
      NavigableMap<String, Change> changes,
      Map<String, Reason> barred,
      List<String> refused,
      List<String> spared,
      boolean staysApart)
      implements Event {}

  /** All files of an item belong in its own directory. */
  record Retracted(int item) implements Event {}

  /** The files of an item are where the events so far want them, but for these conflicts. */
  record Settled(int item, List<Conflict> conflicts) implements Event {}

  private final Path file;

  /** The end of the last intact event that was read. */
  private long position;

  SweepJournal(Path file) {
    this.file = file;
  }

  /** Returns the events that this object has not read yet, also those that it has appended. */
  List<Event> readNew() throws IOException {
    List<Event> events = new ArrayList<>();
    if (Files.notExists(file)) {
      return events;
    }
    ByteBuffer rest;
    try (InputStream in = Files.newInputStream(file)) {
      in.skipNBytes(position);
      rest = ByteBuffer.wrap(in.readAllBytes());
    }
    while (rest.remaining() > Integer.BYTES + Digest.SIZE_BYTES) {
      byte[] digest = new byte[Digest.SIZE_BYTES];
      int length = rest.get(digest).getInt();
      byte[] body = new byte[Math.clamp(length, 0, rest.remaining())];
      rest.get(body);
      if (!Arrays.equals(digest, Digest.of(body).toBytes())) {
        break;
      }
      events.add(read(new DataInputStream(new ByteArrayInputStream(body))));
      position += digest.length + Integer.BYTES + body.length;
    }
    return events;
  }

  /**
   * Appends events. The caller must have read all earlier ones.
   *
   * @return the paths whose sync makes them durable
   */
  List<Path> append(List<? extends Event> events) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (Event event : events) {
      ByteArrayOutputStream body = new ByteArrayOutputStream();
      write(new DataOutputStream(body), event);
      all.write(Digest.of(body.toByteArray()).toBytes());
      new DataOutputStream(all).writeInt(body.size());
      body.writeTo(all);
    }
    try (FileChannel channel = FileChannel.open(file, CREATE, WRITE)) {
      channel.truncate(position).position(position);
      for (ByteBuffer bytes = ByteBuffer.wrap(all.toByteArray()); bytes.hasRemaining(); ) {
        channel.write(bytes);
      }
    }
    return List.of(file, file.resolveSibling(""));
  }

  private static void write(DataOutputStream out, Event event) throws IOException {
    switch (event) {
      case Arrived it -> {
        out.writeByte('A');
        out.writeInt(it.item());
        out.writeUTF(it.result());
        out.writeInt(it.changes().size());
        for (Change change : it.changes().values()) {
          UndoLog.write(out, change);
          Reason bar = it.barred().get(change.path());
          out.writeUTF(bar == null ? "" : bar.name());
        }
        writePaths(out, it.refused());
        writePaths(out, it.spared());
        out.writeBoolean(it.staysApart());
      }
      case Retracted it -> {
        out.writeByte('R');
        out.writeInt(it.item());
      }
      case Settled it -> {
        out.writeByte('S');
        out.writeInt(it.item());
        out.writeInt(it.conflicts().size());
        for (Conflict conflict : it.conflicts()) {
          out.writeUTF(conflict.path());
          out.writeUTF(conflict.reason().name());
          out.writeUTF(conflict.copy() == null ? "" : conflict.copy());
        }
      }
    }
  }

  private static Event read(DataInputStream in) throws IOException {
    byte type = in.readByte();
    int item = in.readInt();
    if (type == 'R') {
      return new Retracted(item);
    } else if (type == 'S') {
      List<Conflict> conflicts = new ArrayList<>();
      for (int left = in.readInt(); left > 0; left--) {
        String path = in.readUTF();
        Reason reason = Reason.valueOf(in.readUTF());
        String copy = in.readUTF();
        conflicts.add(new Conflict(path, reason, copy.isEmpty() ? null : copy));
      }
      return new Settled(item, conflicts);
    }
    String result = in.readUTF();
    NavigableMap<String, Change> changes = new TreeMap<>();
    Map<String, Reason> barred = new HashMap<>();
    for (int left = in.readInt(); left > 0; left--) {
      Change change = UndoLog.readChange(in);
      changes.put(change.path(), change);
      String bar = in.readUTF();
      if (!bar.isEmpty()) {
        barred.put(change.path(), Reason.valueOf(bar));
      }
    }
    return new Arrived(
        item, result, changes, barred, readPaths(in), readPaths(in), in.readBoolean());
  }

  private static void writePaths(DataOutputStream out, Collection<String> paths)
      throws IOException {
    out.writeInt(paths.size());
    for (String path : paths) {
      out.writeUTF(path);
    }
  }

  private static List<String> readPaths(DataInputStream in) throws IOException {
    List<String> paths = new ArrayList<>();
    for (int left = in.readInt(); left > 0; left--) {
      paths.add(in.readUTF());
    }
    return paths;
  }
}
