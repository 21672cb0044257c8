package io.grapevine.work;

import java.util.Map;
import java.util.Set;

/**
 * The Python tasks whose processes were started by this process. They are configured as HTTP
 * endpoints, and this record carries the extra information that must not be settable through
 * configuration.
 *
 * @param urls the URLs at which the tasks accept jobs
 * @param options the options that each task declares, by task name
 * @param resultSchemas the JSON Schema of each task's result, by task name
 */
public record PythonTasks(
    Set<String> urls, Map<String, DeclaredOptions> options, Map<String, String> resultSchemas) {
  public static final PythonTasks NONE = new PythonTasks(Set.of(), Map.of(), Map.of());
}
