package io.grapevine.rest;

import io.grapevine.coordination.directory.KnownWorkTypes;
import io.grapevine.coordination.directory.WorkTypeDescription;
import io.grapevine.job.WorkType;
import io.grapevine.limits.BoundedMap;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.problem.Links;
import jakarta.annotation.security.PermitAll;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Serves the OpenAPI documents to Swagger UI and to client generators. */
@RestController
final class ContractController {
  private static final int MAX_REMEMBERED_TYPES = 256;

  private final KnownWorkTypes types;

  /**
   * Previously seen work types. They stay in the document, so that a generated client does not lose
   * an operation just because a worker is temporarily offline.
   */
  private final BoundedMap<WorkType, WorkTypeDescription> shown =
      new BoundedMap<>(MAX_REMEMBERED_TYPES);

  ContractController(KnownWorkTypes types) {
    this.types = types;
  }

  /**
   * Serves the contract as JSON, which Swagger UI reads. Examples that point at localhost:8080 get
   * this peer's actual port.
   */
  @GetMapping(path = "/v3/api-docs", produces = MediaType.APPLICATION_JSON_VALUE)
  @PermitAll
  JsonNode json(ClientConnection connection) {
    String contract = Contract.json(Links.to("")).toString();
    return JsonMapper.shared()
        .readTree(
            contract.replace("//localhost:8080/", "//localhost:" + connection.localPort() + "/"));
  }

  @GetMapping(path = "/v3/api-docs.yaml", produces = "application/vnd.oai.openapi")
  @PermitAll
  String yaml() {
    return Contract.yaml(Links.to(""));
  }

  @GetMapping(path = "/v3/api-docs/work-types", produces = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.READ)
  JsonNode workTypes() {
    return WorkTypesDocument.of(withEarlier(types.all()), Contract.json(Links.to("")));
  }

  private synchronized List<WorkTypeDescription> withEarlier(List<WorkTypeDescription> offered) {
    offered.forEach(it -> shown.putLast(it.type(), it));
    SortedMap<WorkType, WorkTypeDescription> all = new TreeMap<>(shown);
    offered.forEach(it -> all.put(it.type(), it));
    return List.copyOf(all.values());
  }
}
