package io.grapevine.llm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ModelNamesTest {
  private static Optional<String> find(String wanted, String... names) {
    SortedMap<String, Model> models = new TreeMap<>();
    for (String name : names) {
      models.put(name, new Model(name, name, 0));
    }
    return new ServerState(true, 1, models).find(wanted).map(Model::name);
  }

  @ParameterizedTest
  @CsvSource({
    "Llama3, llama3:latest",
    "llama3:latest, llama3",
    "llama3.2:3b-instruct-q4_K_M, /models/Llama-3.2-3B-Instruct-Q4_K_M.gguf",
    "llama-3.2-3b-instruct, llama3.2:3b-instruct-q4_K_M",
    "llama-3.2-3b-instruct@q8_0, C:\\m\\Llama-3.2-3B-Instruct.Q8_0.gguf",
    "qwen3:8b, Qwen/Qwen3-8B",
    "qwen3:235b, Qwen3-235B-IQ4_XS-00001-of-00003.gguf",
    "gemma2:2b, gemma-2-2b"
  })
  void spellingsMeanOneModel(String wanted, String name) {
    assertThat(find(wanted, name)).contains(name);
  }

  @ParameterizedTest
  @CsvSource({
    "llama3, llama3:8b",
    "llama3:8b, llama:38b",
    "llama3.2:3b, llama-3.2-3b-instruct",
    "gemma:2b, gemma2:2b",
    "qwen2:5b, qwen2.5b",
    "qwen3:8b, other/qwen3:8b",
    "qwen3:8b-q8_0, qwen3:8b-q4_K_M",
    "qwen3:8b-q8_0, qwen3:8b",
    "qwen3:8b, qwen3:8b-q4-sql"
  })
  void otherWordsAndNumbersMeanAnotherModel(String wanted, String name) {
    assertThat(find(wanted, name)).isEmpty();
  }

  @Test
  void closestNameWins() {
    assertThat(find("a:1", "a-1", "a:1")).contains("a:1");
    assertThat(find("a_1", "a-1-q4_0", "a:1")).contains("a:1");
  }
}
