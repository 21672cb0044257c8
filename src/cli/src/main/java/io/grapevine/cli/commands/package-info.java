/**
 * The grammar of the command line with help and completion, and the commands of the service. A
 * feature adds its commands as a {@link io.grapevine.cli.commands.CommandSet}.
 */
@NullMarked
package io.grapevine.cli.commands;

import org.jspecify.annotations.NullMarked;
