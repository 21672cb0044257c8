package io.grapevine.storage.maintenance;

/** The background tasks that count and delete. */
public record Maintenance(QueueCounts counts, Retention retention, FileRetention fileRetention) {}
