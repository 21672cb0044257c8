package io.grapevine.storage.sql;

import io.grapevine.job.JobId;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Objects;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Converts between Java values and their column representations. */
public final class Columns {
  private static final int ID_BYTES = 16;
  private static final long NANOS = 1_000_000_000L;

  private Columns() {}

  /** Returns the 16 bytes of the job's UUID, which sort in the same order as the ids. */
  public static byte[] id(JobId job) {
    return ByteBuffer.allocate(ID_BYTES)
        .putLong(job.value().getMostSignificantBits())
        .putLong(job.value().getLeastSignificantBits())
        .array();
  }

  public static JobId job(byte[] id) {
    ByteBuffer bytes = ByteBuffer.wrap(id);
    return new JobId(new UUID(bytes.getLong(), bytes.getLong()));
  }

  public static JobId job(ResultSet row, String column) throws SQLException {
    return job(row.getBytes(column));
  }

  public static Digest digest(ResultSet row, String column) throws SQLException {
    return Digest.ofDigest(row.getBytes(column));
  }

  public static PeerId peer(String text) {
    return PeerId.ofText(text)
        .orElseThrow(
            () ->
                new StoreException(
                    "the store contains '" + text + "', which is not a valid peer id"));
  }

  public static PeerId peer(ResultSet row, String column) throws SQLException {
    return peer(row.getString(column));
  }

  /** Reads a time that was stored as {@link #nanos}. NULL is read as {@link Instant#EPOCH}. */
  public static Instant instant(ResultSet row, String column) throws SQLException {
    return Instant.EPOCH.plusNanos(row.getLong(column));
  }

  /** Reads a time that was stored as {@link #nanos}. NULL is read as {@link Instant#MAX}. */
  public static Instant instantOrMax(ResultSet row, String column) throws SQLException {
    return Objects.requireNonNullElse(instantOrNull(row, column), Instant.MAX);
  }

  public static @Nullable Instant instantOrNull(ResultSet row, String column) throws SQLException {
    return row.getObject(column) == null ? null : instant(row, column);
  }

  /** Returns the CRC-32C of the concatenated arrays. */
  public static long checksum(byte[]... arrays) {
    CRC32C crc = new CRC32C();
    for (byte[] array : arrays) {
      crc.update(array);
    }
    return crc.getValue();
  }

  /**
   * Converts to nanoseconds since 1970, saturating at the limits of a long, about 290 years either
   * way.
   */
  public static long nanos(Instant instant) {
    try {
      return Math.addExact(Math.multiplyExact(instant.getEpochSecond(), NANOS), instant.getNano());
    } catch (ArithmeticException far) {
      return instant.isBefore(Instant.EPOCH) ? Long.MIN_VALUE : Long.MAX_VALUE;
    }
  }
}
