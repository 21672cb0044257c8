package io.grapevine.testing;

import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;

/** Databases for the tests of modules that have tables of their own. */
public final class Databases {
  private Databases() {}

  /** Opens a temporary database, with the tables of a module. */
  public static Database temporary(String module) {
    Database database = Database.open(DatabaseConfig.of(Database.MEMORY));
    database.migrate(module);
    return database;
  }
}
