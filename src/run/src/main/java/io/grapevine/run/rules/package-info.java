/** Says which files of a project are sent, which are caches and which are secrets. */
@NullMarked
package io.grapevine.run.rules;

import org.jspecify.annotations.NullMarked;
