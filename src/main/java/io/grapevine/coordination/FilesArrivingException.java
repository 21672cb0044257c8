package io.grapevine.coordination;

/**
 * The successor is still fetching the files of the jobs, so the sender should ask again at once.
 */
public final class FilesArrivingException extends HandOverException {
  public FilesArrivingException() {
    super("The other machine is still fetching the files of the jobs. Ask again.");
  }
}
