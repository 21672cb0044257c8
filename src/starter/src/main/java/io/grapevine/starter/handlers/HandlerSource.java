package io.grapevine.starter.handlers;

import io.grapevine.work.WorkHandler;
import java.util.List;

/**
 * A bean that contributes handlers which are not beans themselves, such as one per HTTP endpoint.
 */
@FunctionalInterface
public interface HandlerSource {
  List<? extends WorkHandler> handlers();
}
