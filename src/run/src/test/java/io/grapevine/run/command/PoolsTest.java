package io.grapevine.run.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.grapevine.run.command.Pools.Pool;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

class PoolsTest {
  @Test
  void jobsOfAPoolBecomeOneRow() {
    List<JsonNode> jobs =
        List.of(
            job("py-b", 5, "SOLICITING", ""),
            job("py-a", 4, "QUEUED", ""),
            job("py-a", 3, "RUNNING", "nas"),
            job("py-a", 2, "RUNNING", "box"),
            job("py-a", 1, "RUNNING", "box"));

    assertThat(Pool.of(jobs))
        .extracting(Pool::id, Pool::name, pool -> pool.startedAt().toString(), Pool::state)
        .containsExactly(
            tuple(
                "py-a",
                "train.py",
                "2026-01-01T00:00:01Z",
                "3 workers on box (2), nas (1); 1 more waiting for a slot"),
            tuple("py-b", "train.py", "2026-01-01T00:00:05Z", "waits for a slot"));
  }

  private static JsonNode job(String pool, int second, String status, String machine) {
    ObjectNode job = JsonMapper.shared().createObjectNode();
    job.put("status", status).put("workerName", machine);
    job.put("submittedAt", "2026-01-01T00:00:0" + second + ".5Z");
    job.putObject("labels").put("pool", pool).put("name", "train.py");
    return job;
  }
}
