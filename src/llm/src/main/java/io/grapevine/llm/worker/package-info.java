/** The work types {@code inference} and {@code pull-model}, and the model servers that they ask. */
@NullMarked
package io.grapevine.llm.worker;

import org.jspecify.annotations.NullMarked;
