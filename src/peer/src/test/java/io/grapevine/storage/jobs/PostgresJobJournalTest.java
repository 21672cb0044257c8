package io.grapevine.storage.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.JournalException;
import io.grapevine.storage.sql.TestPostgres;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PostgresJobJournalTest extends SqlJobJournalContract {
  private final String url = TestPostgres.freshUrl();

  @Override
  String url() {
    return url;
  }

  @Test
  void jobWhoseWriteIsRejectedFailsWithAReason() {
    SqlJobJournal journal = reopened();
    journal.admit(StoredJobs.submitted(1), null, null).join();
    journal
        .database()
        .writer()
        .submit(
            rows ->
                rows.execute(
                    "ALTER TABLE grapevine.jobs ADD CHECK (history NOT LIKE '%nobody came%')"))
        .join();

    assertThatThrownBy(() -> journal.append(StoredJobs.refused(1), null).join())
        .hasCauseInstanceOf(JournalException.class);

    assertThat(journal.unfinished().getFirst().getLast().toString())
        .contains("FAILED", "has rejected the data");
    assertThat(reopened().unfinished()).isEmpty();
  }
}
