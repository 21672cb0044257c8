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
 * The four columns of a payload or result: its media type, a digest, the bytes of that digest, and
 * its whole size. A content with blobs is {@linkplain PackedContent packed}. Any other is stored as
 * it is, and its whole size is null.
 */
public final class ContentColumns {
  private static final Logger LOG = LoggerFactory.getLogger(ContentColumns.class);

  private ContentColumns() {}

  /**
   * Binds the parameters that are named like the columns of {@link #read}. All are null without a
   * content.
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
   * Reads a content, which may be {@linkplain Content#isDamaged damaged}.
   *
   * @param prefix the start of the columns' names. For example, "result" stands for {@code
   *     result_type}, {@code result_digest}, {@code result} and {@code result_whole_size}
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
      // A malformed column is damage too.
    }
    return damaged(prefix);
  }

  /** Stands for a payload or result whose row is missing or damaged. */
  public static Content damaged(String what) {
    LOG.error("A {} is damaged in the store. Check its disk.", what);
    return new Content(
        Content.BINARY,
        Bytes.damaged("the " + what + " is damaged in the store"),
        Blob.EMPTY.digest());
  }
}
