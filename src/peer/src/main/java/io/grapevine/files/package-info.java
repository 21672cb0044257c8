/**
 * Files on the local disk. {@link io.grapevine.files.FileFolder} is the content-addressed blob
 * store, {@link io.grapevine.files.DiskQuota} divides the free disk space, and {@link
 * io.grapevine.files.Workspace} is the working directory of one attempt.
 */
@NullMarked
package io.grapevine.files;

import org.jspecify.annotations.NullMarked;
