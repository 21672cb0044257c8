/**
 * What both ends of a forwarded port share. The user's peer accepts connections on its loopback,
 * each becomes one channel, and the worker connects that to a socket of the run.
 */
@NullMarked
package io.grapevine.run.ports;

import org.jspecify.annotations.NullMarked;
