package io.grapevine.rest.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.grapevine.coordination.store.JobFiles;
import io.grapevine.coordination.tree.FilePlaces;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.Receipt;
import io.grapevine.rest.binding.RawJson;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a job. Its bytes are at {@code /api/v1/jobs/{id}/result}.
 *
 * @param mediaType the media type of the result; absent in lists
 * @param digest the digest of the result; absent in lists, which are built from the receipt alone,
 *     and a receipt contains an HMAC instead of the digest
 * @param json the result as JSON, with a link for each file; absent in lists, and if the result is
 *     not JSON, is damaged, or is larger than {@link #MAX_JSON_SIZE}
 * @param files the first hundred files; absent in lists, and if the result has no files
 * @param gone true if retention has deleted the result's body or one of these files, otherwise null
 */
public record ResultView(
    @Nullable String mediaType,
    long size,
    @Nullable String digest,
    @Nullable RawJson json,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<FileView> files,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Boolean gone) {

  /** The maximum size of a JSON result that is inlined in its job, in bytes. */
  public static final int MAX_JSON_SIZE = 64 * 1024;

  private static final int MAX_FILES = 100;

  /**
   * The maximum number of file links in an inlined result, given that each is over 100 bytes long.
   */
  private static final int MAX_LINKS = MAX_JSON_SIZE / 100;

  /** The full view, which inlines a small JSON result. */
  public static ResultView of(JobId job, Content content, JobFiles store) {
    boolean isGone = content.hasBlobs() && store.isAnyGone(job, content.largeParts());
    List<FileView> files =
        isGone || content.files().isEmpty()
            ? null
            : FileView.allOf(job, content.files(), store).limit(MAX_FILES).toList();
    boolean showsJson =
        content.isJson()
            && !content.files().isLone()
            && content.bytes().size() <= MAX_JSON_SIZE
            && !content.isDamaged()
            && !isGone;
    isGone |= files != null && files.stream().anyMatch(it -> it.gone() != null);
    return new ResultView(
        content.mediaType(),
        content.size(),
        (content.isComposite() ? content.fingerprint() : content.digest()).hex(),
        showsJson ? jsonOf(job, content) : null,
        files,
        isGone ? true : null);
  }

  private static @Nullable RawJson jsonOf(JobId job, Content content) {
    if (!content.isComposite()) {
      return RawJson.of(content.bytes().array());
    }
    if (content.files().stream().skip(MAX_LINKS).findAny().isPresent()) {
      return null;
    }
    var json = new ByteArrayOutputStream();
    try {
      FilePlaces.link(content, FileView.linksOf(job), json);
    } catch (IOException | IllegalArgumentException _) {
      return null; // The result is damaged or malformed, but its job must still be shown.
    }
    return json.size() <= MAX_JSON_SIZE ? RawJson.of(json.toByteArray()) : null;
  }

  /** Returns the view for lists. It is built from the receipt, so the result need not be loaded. */
  public static @Nullable ResultView summary(Job job) {
    Receipt receipt =
        job.isParent() || job.outcome() == null || !job.outcome().hasResult()
            ? null
            : job.outcome().receipt();
    return receipt == null
        ? null
        : new ResultView(null, receipt.usage().resultSize(), null, null, null, null);
  }
}
