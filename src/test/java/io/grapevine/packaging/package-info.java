/** Tests of the executable jar, which holds only a part of some libraries. */
@NullMarked
package io.grapevine.packaging;

import org.jspecify.annotations.NullMarked;
