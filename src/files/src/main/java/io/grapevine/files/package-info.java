/**
 * Content-addressed storage for blobs of any size and for folders. {@link io.grapevine.files.Blobs}
 * cuts bytes into blocks, a {@link io.grapevine.files.BlockStore} keeps them on disk, and a {@link
 * io.grapevine.files.FileExchange} moves them between peers. The command line uses this package
 * too, so it leaves the network to {@link io.grapevine.files.exchange}.
 */
@NullMarked
package io.grapevine.files;

import org.jspecify.annotations.NullMarked;
