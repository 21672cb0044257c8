package io.grapevine.llm;

/**
 * A language model provided by a model server.
 *
 * @param name the name by which the server knows it, such as {@code llama3.2:3b}
 * @param identity an identifier shared by all names of this model: the digest of its file if known,
 *     otherwise its name
 * @param slots the number of requests that it processes concurrently; 0 if its server's number
 *     applies
 */
record Model(String name, String identity, int slots) {}
