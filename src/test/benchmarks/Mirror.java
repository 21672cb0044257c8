package benchmark;

import io.grapevine.client.JobHandler;

/** A handler as users write it. Unlike the built-in echo, it gets a new thread for each job. */
public class Mirror {
  @JobHandler("mirror")
  public String mirror(String payload) {
    return payload;
  }
}
