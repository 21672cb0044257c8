package io.grapevine.rest.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.grapevine.coordination.store.JobFiles;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Digest;
import io.grapevine.rest.problem.Links;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.web.util.UriUtils;

/**
 * A file of a payload or result.
 *
 * @param place the JSON pointer to the file's null placeholder; empty if the file is the entire
 *     value
 * @param gone true if retention has deleted the file, otherwise null
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record FileView(
    String place,
    String name,
    String mediaType,
    long size,
    String digest,
    String url,
    @Nullable Boolean gone) {
  private static final int FILES_PER_QUERY = 100;

  /** Returns views of a job's files. The store is queried lazily, as the stream is consumed. */
  public static Stream<FileView> allOf(JobId job, FileList list, JobFiles store) {
    Function<FileEntry, String> linkTo = linksOf(job);
    return list.stream()
        .gather(Gatherers.windowFixed(FILES_PER_QUERY))
        .flatMap(
            files -> {
              Set<Digest> kept =
                  store.keptBy(job, files.stream().map(it -> it.blob().digest()).toList());
              return files.stream().map(file -> of(file, linkTo.apply(file), kept));
            });
  }

  /**
   * Returns a function that builds the download link of a job's file, including the current
   * request's proxy prefix.
   */
  public static Function<FileEntry, String> linksOf(JobId job) {
    String folder = Links.to("/api/v1/jobs/" + job + "/files/");
    return file -> folder + file.blob().digest() + "?name=" + UriUtils.encode(file.name(), UTF_8);
  }

  private static FileView of(FileEntry file, String link, Set<Digest> kept) {
    Digest digest = file.blob().digest();
    return new FileView(
        file.place(),
        file.name(),
        file.mediaType(),
        file.blob().size(),
        digest.hex(),
        link,
        kept.contains(digest) ? null : true);
  }
}
