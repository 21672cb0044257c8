/**
 * The web server and the filters around Spring MVC. They limit connections and memory, refuse
 * requests from web pages of other sites, and protect the management port in the same way.
 */
@NullMarked
package io.grapevine.rest.server;

import org.jspecify.annotations.NullMarked;
