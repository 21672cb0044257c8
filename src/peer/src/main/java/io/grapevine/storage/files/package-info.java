/** Storage for job files, and the rows that record which job uses which file. */
@NullMarked
package io.grapevine.storage.files;

import org.jspecify.annotations.NullMarked;
