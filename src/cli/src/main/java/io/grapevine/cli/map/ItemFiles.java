package io.grapevine.cli.map;

import static io.grapevine.cli.common.JobJson.text;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.map.MapJournal.Entry;
import io.grapevine.cli.map.MapJournal.Work;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Saves the results of {@code map --items} that are not plain JSON. Each is named after its item,
 * as in {@code 3.pdf}, or {@code 3/} for a result with several files.
 */
record ItemFiles(PeerClient peer, MapOutput output, MapJournal journal, Work work) {
  /** Returns the line to print, which lists the saved files if the result has any. */
  Bytes render(ResultLines.Line line) throws IOException {
    if (line.kind().equals("result") || line.kind().equals("failure")) {
      return line.text();
    }
    String name = Integer.toString(line.item());
    Entry entry = journal.find(name).orElse(new Entry(name, "", work, null, List.of(), Map.of()));
    if (!output.hasAll(entry)) {
      JsonNode parsed = JsonMapper.shared().readTree(line.text().stream());
      entry = journal.record(entry.withOutputs(save(parsed, entry)));
    }
    ObjectNode listed = JsonMapper.shared().createObjectNode().put("item", line.item());
    entry.outputs().forEach(listed.putArray("files")::add);
    return Bytes.wrap((listed + "\n").getBytes(UTF_8));
  }

  private Map<String, String> save(JsonNode line, Entry entry) throws IOException {
    String name = entry.input();
    MapInput input = new MapInput(Path.of(name), 0, name, name, name);
    if (line.has("job")) {
      return output.save(input, peer.call("GET", "/jobs/" + text(line, "job")), entry);
    }
    byte[] content = Base64.getDecoder().decode(text(line, "base64"));
    String suffix = MapOutput.suffixOf(line.path("name"), text(line, "mediaType"), input);
    return output.save(
        input.resultWith(suffix), Digest.of(content), new ByteArrayInputStream(content), entry);
  }
}
