package io.grapevine.storage.backend;

class SqliteBucketFilesTest extends BucketFilesContract {
  @Override
  String url() {
    return "jdbc:sqlite:" + directory.resolve("store.db");
  }
}
