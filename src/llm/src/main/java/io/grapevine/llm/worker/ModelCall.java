package io.grapevine.llm.worker;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The calls that pass through to model servers. A new call needs a row here, and nothing else. */
public enum ModelCall {
  CHAT("/v1/chat/completions", Kind.GENERATION),
  COMPLETION("/v1/completions", Kind.GENERATION),
  RESPONSE("/v1/responses", Kind.GENERATION),
  EMBEDDINGS("/v1/embeddings", Kind.WHOLE),
  RERANK("/v1/rerank", Kind.WHOLE),
  TRANSCRIPTION("/v1/audio/transcriptions", Kind.FORM),
  MESSAGE("/v1/messages", Kind.GENERATION),
  TOKEN_COUNT("/v1/messages/count_tokens", Kind.LOOKUP),
  OLLAMA_CHAT("/api/chat", Kind.GENERATION),
  OLLAMA_GENERATE("/api/generate", Kind.GENERATION),
  OLLAMA_EMBED("/api/embed", Kind.WHOLE),
  OLLAMA_EMBEDDINGS("/api/embeddings", Kind.WHOLE),
  OLLAMA_SHOW("/api/show", Kind.LOOKUP);

  /** What a model does for a call. */
  public enum Kind {
    /** It generates the answer token by token. */
    GENERATION,
    /** It computes the answer as a whole. */
    WHOLE,
    /** Likewise, and the request is a form with a file. */
    FORM,
    /** It does not run, so the call needs none of its slots and uses no tokens. */
    LOOKUP
  }

  private final String path;
  private final Kind kind;

  ModelCall(String path, Kind kind) {
    this.path = path;
    this.kind = kind;
  }

  /** The call with this path. */
  public static Optional<ModelCall> at(String path) {
    return Arrays.stream(values()).filter(call -> call.path.equals(path)).findFirst();
  }

  /** The paths of all calls. */
  public static List<String> paths() {
    return Arrays.stream(values()).map(call -> call.path).toList();
  }

  public Kind kind() {
    return kind;
  }

  /** Whether it is of Ollama's own API, which streams by default, and in lines of JSON. */
  public boolean isOllama() {
    return path.startsWith("/api/");
  }
}
