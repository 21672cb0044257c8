package io.grapevine.llm;

/**
 * A language model of a server.
 *
 * @param name the name by which the server knows it, such as {@code llama3.2:3b}
 * @param identity the same for all names of this model: the digest of its file, or else its name
 */
record Model(String name, String identity) {}
