package io.grapevine.work;

import java.util.Map;
import java.util.Set;

/**
 * The tasks whose Python processes this very process has started. Settings describe them as HTTP
 * endpoints. This has what no setting may claim of an endpoint.
 *
 * @param urls the URLs at which the tasks accept jobs
 * @param options what each task declares, by its name
 * @param resultSchemas the JSON Schema of each task's result, by its name
 */
public record PythonTasks(
    Set<String> urls, Map<String, DeclaredOptions> options, Map<String, String> resultSchemas) {
  public static final PythonTasks NONE = new PythonTasks(Set.of(), Map.of(), Map.of());
}
