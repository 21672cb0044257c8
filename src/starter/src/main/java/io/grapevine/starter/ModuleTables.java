package io.grapevine.starter;

import io.grapevine.storage.sql.Database;

/**
 * A bean of this type says that a module has tables of its own. They are {@linkplain
 * Database#migrate migrated} when the store opens, before the peer begins to write.
 */
public record ModuleTables(String module) {}
