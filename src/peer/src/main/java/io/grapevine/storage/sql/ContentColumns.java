package io.grapevine.storage.sql;

import io.grapevine.job.Content;
import io.grapevine.job.PackedContent;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the four columns of a payload or result: media type, digest, stored bytes and
 * total size. Content that has blobs is {@linkplain PackedContent packed}. Other content is stored
 * unchanged, and its total size is null.
 */
public final class ContentColumns {
  private static final Logger LOG = LoggerFactory.getLogger(ContentColumns.class);

  private ContentColumns() {}

  /**
   * Binds the parameters that have the same names as the columns of {@link #read}. If {@code
   * content} is null, all of them are set to null.
   */
  public static Sql bind(Sql statement, String prefix, @Nullable Content content) {
    if (content == null) {
      return statement
          .with(prefix + "_type", null)
          .with(prefix + "_digest", null)
          .with(prefix, null)
          .with(prefix + "_whole_size", null);
    }
    Blob stored = content.hasBlobs() ? Blob.of(PackedContent.pack(content)) : content.body();
    return statement
        .with(prefix + "_type", content.mediaType())
        .with(prefix + "_digest", stored.digest())
        .with(prefix, stored.bytes().array())
        .with(prefix + "_whole_size", content.hasBlobs() ? content.size() : null);
  }

  /**
   * Reads a payload or result, which may be {@linkplain Content#isDamaged damaged}.
   *
   * @param prefix the column name prefix. For example, "result" selects {@code result_type}, {@code
   *     result_digest}, {@code result} and {@code result_whole_size}
   */
  public static Content read(ResultSet row, String prefix, Blob.Source blobs) throws SQLException {
    String mediaType = row.getString(prefix + "_type");
    Blob stored = Blob.of(row.getBytes(prefix));
    try {
      if (stored.digest().equals(Columns.digest(row, prefix + "_digest"))) {
        return row.getObject(prefix + "_whole_size") == null
            ? Content.of(mediaType, stored)
            : new PackedContent(stored.bytes().array()).unpack(mediaType, blobs);
      }
    } catch (IllegalArgumentException _) {
      // A malformed column is treated as corruption too.
    }
    return damaged(prefix);
  }

  /** Returns a placeholder for a payload or result whose row is missing or corrupt. */
  public static Content damaged(String what) {
    LOG.error("A {} is damaged in the store. Check the store's disk.", what);
    return new Content(
        Content.BINARY,
        Bytes.damaged("the " + what + " is damaged in the store"),
        Blob.EMPTY.digest());
  }
}
