package io.grapevine.network;

import io.grapevine.files.FileFolder;

/**
 * Configuration for exchanging jobs with other peers.
 *
 * @param folder the folder for incoming files
 * @param keepsLedger whether this peer stores the outcomes of all jobs
 */
public record NetworkConfig(FileFolder folder, PeerPermissions permissions, boolean keepsLedger) {}
