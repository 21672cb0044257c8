package io.grapevine.run.result;

/**
 * A way in which a run differs from the same command on the user's own machine. Each is reported in
 * one line, with the paths that it concerns.
 */
public enum Remark {
  MOVED_INTO_CACHE("not deleted here, since the command moved it to a place that stays on %s"),
  NOT_DELETED("not deleted here, since it may have moved to what was left out on %s"),
  CACHE_DELETED("deleted on %s too, since it is gone here"),
  CACHE_CHANGED("changed only on %s, so yours is as it was; --out would bring it back"),
  CACHE_MISSING("this workspace on %s lacks caches that another workspace of the project has"),
  LINK_STAYS(
      "stays on %s, since it is an absolute link, or leads outside, to a secret or into .git"),
  HARD_LINK_SPLIT("no longer hard links, so a change under one name has not touched the others"),
  GIT_CHANGE_LOST("changed only on %s, since nothing in .git comes back"),
  STORED_FORM("not replaced, since git's filters do not run on %s, which left the stored form");

  private final String text;

  Remark(String text) {
    this.text = text;
  }

  /** The words in front of the paths. */
  public String heading(String machine) {
    return text.replace("%s", machine);
  }
}
