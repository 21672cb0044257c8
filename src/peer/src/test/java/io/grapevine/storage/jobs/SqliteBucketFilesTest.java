package io.grapevine.storage.jobs;

class SqliteBucketFilesTest extends BucketFilesContract {
  @Override
  String url() {
    return "jdbc:sqlite:" + directory.resolve("store.db");
  }
}
