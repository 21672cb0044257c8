/**
 * The slots of {@code grapevine work}: processes that load tasks once, and then run their jobs.
 * Start reading at {@code TaskHost}. {@code docs/develop/slots.md} describes the protocol.
 */
@NullMarked
package io.grapevine.cli.slots;

import org.jspecify.annotations.NullMarked;
