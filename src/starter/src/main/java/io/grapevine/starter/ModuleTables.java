package io.grapevine.starter;

import io.grapevine.storage.sql.Database;

/**
 * A bean that declares that a module has its own tables. They are {@linkplain Database#migrate
 * migrated} when the store opens, before the peer starts writing.
 */
public record ModuleTables(String module) {}
