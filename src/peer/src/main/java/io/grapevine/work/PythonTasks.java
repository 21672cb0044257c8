package io.grapevine.work;

import java.util.Set;

/**
 * The tasks whose Python processes this very process has started. Settings describe them as HTTP
 * endpoints. This has what no setting may claim of an endpoint.
 *
 * @param urls the URLs at which the tasks accept jobs
 */
public record PythonTasks(Set<String> urls) {
  public static final PythonTasks NONE = new PythonTasks(Set.of());
}
