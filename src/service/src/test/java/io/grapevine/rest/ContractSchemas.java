package io.grapevine.rest;

import com.networknt.schema.InputFormat;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import java.util.List;
import java.util.Map;

/** The schemas of the contract as a strict client reads them: formats are asserted too. */
public final class ContractSchemas {
  private static final String ADDRESS = "urn:grapevine:contract";

  private final SchemaRegistry registry;

  /**
   * Reads a contract.
   *
   * @param json of the whole contract
   */
  ContractSchemas(String json) {
    // Only a later release may answer with a value that this contract does not list.
    String closed = json.replace("\"x-extensible-enum\"", "\"enum\"");
    registry =
        SchemaRegistry.withDefaultDialect(
            SpecificationVersion.DRAFT_2020_12,
            builder -> builder.schemas(Map.of(ADDRESS, closed)));
  }

  /** What is wrong with a value; empty if it fits. */
  public List<String> errors(String schema, String json) {
    return registry
        .getSchema(SchemaLocation.of(ADDRESS + "#/components/schemas/" + schema))
        .validate(
            json,
            InputFormat.JSON,
            context -> context.executionConfig(config -> config.formatAssertionsEnabled(true)))
        .stream()
        .map(Object::toString)
        .toList();
  }

  /** The schemas of the contract as it is built in. */
  public static ContractSchemas ofContract() {
    return new ContractSchemas(Contract.json("/").toString());
  }
}
