package io.grapevine.files;

/** Receives the progress of work on files, in bytes. It may be called from any thread. */
public interface TransferProgress {
  /** Ignores all progress. */
  TransferProgress NONE =
      new TransferProgress() {
        @Override
        public void expect(long bytes) {}

        @Override
        public void advance(long bytes) {}
      };

  /** Adds to the work that is to be done. */
  void expect(long bytes);

  /** Adds to the work that is done. */
  void advance(long bytes);
}
