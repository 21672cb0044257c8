package io.grapevine.testing;

/** Helps tests to compare the lines of a batch's results. */
public final class ItemLines {
  private ItemLines() {}

  /** The line without its run time and its worker, which differ from run to run. */
  public static String bare(String line) {
    return line.replaceFirst("(,\"(runTime|worker|workerName)\":\"[^\"]*\")+}$", "}");
  }
}
