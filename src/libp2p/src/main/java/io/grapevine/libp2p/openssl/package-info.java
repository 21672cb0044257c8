/** The system's OpenSSL as a faster way to SHA-256 and ChaCha20-Poly1305. No peer needs it. */
@NullMarked
package io.grapevine.libp2p.openssl;

import org.jspecify.annotations.NullMarked;
