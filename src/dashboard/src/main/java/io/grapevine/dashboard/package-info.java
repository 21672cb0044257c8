/** Runs the service's page and REST API for the peer inside an application. */
@NullMarked
package io.grapevine.dashboard;

import org.jspecify.annotations.NullMarked;
