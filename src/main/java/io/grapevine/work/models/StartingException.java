package io.grapevine.work.models;

import java.io.IOException;

/** A server answered 503, as llama.cpp does for the minutes in which it loads its model. */
final class StartingException extends IOException {
  StartingException() {
    super("the model server is starting");
  }
}
