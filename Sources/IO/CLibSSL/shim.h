#ifndef CLIBSSL_SHIM_H
#define CLIBSSL_SHIM_H

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

// Much of OpenSSL's interface is macros that look like functions, or constants made by such macros. Swift imports
// neither, so they are made functions here.

/// Sets the oldest protocol version that a context speaks.
static inline int clibssl_set_minimum_version(SSL_CTX *context, int version) {
    return (int)SSL_CTX_set_min_proto_version(context, version);
}

/// Sets the groups for the key exchange, the preferred one first, separated by colons.
static inline int clibssl_set_groups(SSL_CTX *context, const char *groups) {
    return (int)SSL_CTX_set1_groups_list(context, groups);
}

/// Has a context remember no sessions: no tickets, no cache, no renegotiation, no compression.
static inline void clibssl_forget_sessions(SSL_CTX *context) {
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
}

/// Has a context free the buffers of idle connections, send the chain that it was given and no other, and as a server choose the cipher.
static inline void clibssl_set_modes(SSL_CTX *context) {
    // ChaCha20 comes first for clients that put it first: they have no hardware for AES.
    SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
}

/// Sets the name that a client asks for (SNI).
static inline int clibssl_set_server_name(SSL *session, const char *name) {
    return (int)SSL_set_tlsext_host_name(session, name);
}

/// Tells OpenSSL that nothing is there to be read, for now.
static inline void clibssl_set_retry_read(BIO *bio) {
    BIO_set_retry_read(bio);
}

/// Frees memory that OpenSSL has allocated, and clears it: it may have held a key.
static inline void clibssl_clear_free(void *memory, size_t count) {
    OPENSSL_clear_free(memory, count);
}

/// Writes a distinguished name in the form of RFC 2253, everything but printable ASCII escaped.
static inline int clibssl_print_name(BIO *bio, const X509_NAME *name) {
    return X509_NAME_print_ex(bio, name, 0, XN_FLAG_RFC2253);
}

#endif
