package io.grapevine.testing;

import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;

/** Databases for the tests of modules that have tables of their own. */
public final class Databases {
  private Databases() {}

  /** Opens a new database in memory, with the tables of a module. */
  public static Database inMemory(String module) {
    Database database = Database.open(DatabaseConfig.of(Database.MEMORY));
    database.migrate(module);
    return database;
  }
}
