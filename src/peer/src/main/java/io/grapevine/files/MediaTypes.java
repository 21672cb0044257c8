package io.grapevine.files;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.job.Content;
import java.net.URLConnection;

/** Derives the media types of files from their names, in the same way on every machine. */
public final class MediaTypes {
  private MediaTypes() {}

  public static String of(String fileName) {
    return requireNonNullElse(URLConnection.guessContentTypeFromName(fileName), Content.BINARY);
  }
}
