package io.grapevine.rest.jobs;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.job.WorkType;
import io.grapevine.rest.binding.RawJson;
import io.grapevine.rest.binding.RequestRecord;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ValidationErrors;
import jakarta.validation.constraints.NotNull;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The items of a batch, as a JSON document.
 *
 * @param type the work type of the items; null if it is given in the query string
 */
record BatchItems(
    @Nullable WorkType type,
    @NotNull(message = "is required: a list of payloads") List<RawJson> items)
    implements RequestRecord {

  @Override
  public ProblemException refusal(List<PayloadError> errors) {
    return errors.getFirst().pointer().equals("/type")
        ? ValidationErrors.invalid(ProblemType.INVALID_BATCH, "", errors)
        : ProblemException.of(
            ProblemType.INVALID_BATCH,
            "A batch has the fields type (a string) and items (an array). Put options in the query"
                + " string.",
            ValidationErrors.forResponse("", errors));
  }

  void writeTo(ItemWriter writer) throws IOException {
    for (int index = 0; index < items.size(); index++) {
      writer.add(items.get(index).text(), index + 1);
    }
  }
}
