package io.grapevine.rest.access;

/**
 * A marker bean that indicates that the web UI is embedded in an application as its dashboard. In
 * this mode an admin key may be used to log in, because a dashboard has no other keys and no
 * command line to create login links.
 */
public record DashboardMode() {}
