package io.grapevine.job.message;

import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Attributes;
import java.util.regex.Pattern;

/**
 * One of several forms in which a worker offers a work type, such as a printer for the type print.
 * Workers announce their subtypes, so that any peer can list them.
 *
 * @param name by which clients request it, see {@link #isName}
 * @param details that only the work type understands
 */
public record Subtype(WorkType type, String name, Attributes details) {
  /** The maximum number of subtypes that one worker announces. */
  public static final int MAX_COUNT = 64;

  private static final Pattern NAME = Pattern.compile("[!-~]{1,200}");

  /**
   * @throws IllegalArgumentException if the name is malformed
   */
  public Subtype {
    if (!isName(name)) {
      throw new IllegalArgumentException("the name of a subtype is malformed");
    }
  }

  /** Whether the text has 1 to 200 printable ASCII characters without spaces. */
  public static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }
}
