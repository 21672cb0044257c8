package io.grapevine.rest.binding;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.JsonText;
import io.grapevine.limits.HeapBudget;
import io.grapevine.rest.problem.ProblemException;
import jakarta.validation.Validator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpInputMessage;
import org.springframework.http.HttpOutputMessage;
import org.springframework.http.MediaType;
import org.springframework.http.converter.AbstractHttpMessageConverter;
import org.springframework.stereotype.Component;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Deserializes and validates a {@link RequestRecord}. It is the message converter for request
 * bodies, and can also be called directly. Thread-safe.
 */
@Component
public final class RequestBinder extends AbstractHttpMessageConverter<RequestRecord> {
  /**
   * The heap needed to parse a body, as a multiple of its size: twice the size for the decoded
   * text, and twice again for the parsed values.
   */
  private static final int COPIES = 4;

  /** The estimated heap size of a short JSON token after deserialization, in bytes. */
  private static final int TOKEN_BYTES = 50;

  /**
   * Allows three extra nesting levels, because a payload in a list of jobs starts at depth three.
   */
  private static final JsonFactory PARSERS =
      JsonFactory.builder().streamReadConstraints(JsonBody.depth(JsonText.MAX_DEPTH + 3)).build();

  private final JsonMapper mapper;

  public RequestBinder(Validator validator) {
    super(MediaType.APPLICATION_JSON);
    this.mapper =
        JsonMapper.builder()
            .addModule(new RequestModule(validator))
            .disable(
                DeserializationFeature.WRAP_EXCEPTIONS,
                DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();
  }

  /**
   * Reads and validates a body.
   *
   * @throws ProblemException if it is not one JSON object, or has invalid members
   * @throws HeapBudget.NoMemoryException if there is not enough memory to parse it
   */
  public <T extends RequestRecord> T bind(byte[] body, Class<T> type) {
    try (var _ = reserveFor(body.length)) {
      return bind(JsonBody.text(body), type, RequestRecord::refusal);
    }
  }

  /**
   * Like {@link #bind(byte[], Class)}, but the caller reserves the memory, and supplies the
   * function that converts validation errors to a problem.
   */
  public <T extends RequestRecord> T bind(
      String json, Class<T> type, BiFunction<T, List<PayloadError>, ProblemException> refusal) {
    try (var in = new BodyParser(PARSERS.createParser(ObjectReadContext.empty(), json), json)) {
      if (in.nextToken() != JsonToken.START_OBJECT) {
        throw JsonBody.malformed("The body is not a JSON object", null);
      }
      T request = mapper.readValue(in, type);
      if (in.nextToken() != null) {
        throw JsonBody.malformed(
            "There is unexpected content after the end of the object", in.currentTokenLocation());
      }
      if (!in.errors().isEmpty()) {
        throw refusal.apply(request, in.errors());
      }
      return request;
    } catch (JacksonException notJson) {
      throw JsonBody.malformed(notJson);
    }
  }

  /**
   * Returns the elements of a JSON array as they were sent. The caller reserves the memory.
   *
   * @param json a text that begins with a bracket
   */
  public List<RawJson> elementsOf(String json) {
    try (var in = new BodyParser(PARSERS.createParser(ObjectReadContext.empty(), json), json)) {
      List<RawJson> elements = new ArrayList<>();
      for (in.nextToken(); in.nextToken() != JsonToken.END_ARRAY; ) {
        elements.add(new RawJson(in.skipValue()));
      }
      if (in.nextToken() != null) {
        throw JsonBody.malformed(
            "There is unexpected content after the end of the array", in.currentTokenLocation());
      }
      return elements;
    } catch (JacksonException notJson) {
      throw JsonBody.malformed(notJson);
    }
  }

  /** Reserves heap for parsing a body of the given size in bytes. May block. */
  public static HeapBudget.Reserved reserveFor(long size) {
    long needed = Math.max(COPIES * size, TOKEN_BYTES * Math.min(size / 2, BodyParser.MAX_TOKENS));
    return HeapBudget.PARSING.reserve(size > Bytes.MAX_PIECE ? needed : 0);
  }

  @Override
  protected boolean supports(Class<?> type) {
    return RequestRecord.class.isAssignableFrom(type);
  }

  @Override
  protected RequestRecord readInternal(
      Class<? extends RequestRecord> type, HttpInputMessage request) throws IOException {
    return bind(request.getBody().readAllBytes(), type);
  }

  @Override
  protected boolean canWrite(@Nullable MediaType type) {
    return false;
  }

  @Override
  protected void writeInternal(RequestRecord value, HttpOutputMessage response) {
    throw new UnsupportedOperationException("responses are written by Spring's own converter");
  }
}
