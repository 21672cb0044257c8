package io.grapevine.rest.access;

/**
 * A bean of this type says that the web UI is the dashboard of an application. There an
 * administrator's key may log in, because a dashboard has no other keys, and no command that gives
 * links.
 */
public record DashboardMode() {}
