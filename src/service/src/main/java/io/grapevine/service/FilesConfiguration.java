package io.grapevine.service;

import io.grapevine.files.BlockStore;
import io.grapevine.files.FileExchange;
import io.grapevine.files.exchange.BlockExchange;
import io.grapevine.files.exchange.BlockJobFiles;
import io.grapevine.starter.JobFilesFactory;
import io.grapevine.starter.Peer;
import io.grapevine.starter.settings.IdentityProperties;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.springframework.boot.SpringApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.util.FileSystemUtils;

/** Gives each peer of the service a block store, which the starter alone does not have. */
@Configuration(proxyBeanMethods = false)
class FilesConfiguration {

  @Bean
  BlockStore grapevineBlockStore(IdentityProperties identity) throws IOException {
    Path folder = identity.keyFile().toAbsolutePath().resolveSibling("");
    if (!Files.exists(folder) || Files.isWritable(folder)) {
      return new BlockStore(folder.resolve("blocks"));
    }
    // The data directory is read-only. A later start cannot find this one, so it is deleted at
    // exit.
    Path temporary = Files.createTempDirectory("blocks");
    SpringApplication.getShutdownHandlers()
        .add(() -> FileSystemUtils.deleteRecursively(temporary.toFile()));
    return new BlockStore(temporary);
  }

  @Bean
  JobFilesFactory grapevineJobFilesFactory(BlockStore blocks, IdentityProperties identity) {
    return (localWorker, host, observer, catalog, keptFor) -> {
      BlockStore store =
          localWorker == null
              ? blocks
              : new BlockStore(identity.keyFile().resolveSibling(localWorker + "-blocks"));
      return new BlockJobFiles(
          host.peerId(), new BlockExchange(host, store, observer), catalog, keptFor);
    };
  }

  @Bean
  FileExchange grapevineFileExchange(Peer peer) {
    return ((BlockJobFiles) peer.files()).exchange();
  }
}
