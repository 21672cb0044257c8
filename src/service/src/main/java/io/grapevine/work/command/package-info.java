/** Work types that run a program configured by the worker's operator. */
@NullMarked
package io.grapevine.work.command;

import org.jspecify.annotations.NullMarked;
