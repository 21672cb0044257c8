package io.grapevine.starter;

import io.grapevine.work.WorkHandler;
import java.util.List;

/** A bean of this type adds handlers that are no beans, such as one for each HTTP endpoint. */
@FunctionalInterface
public interface HandlerSource {
  List<? extends WorkHandler> handlers();
}
