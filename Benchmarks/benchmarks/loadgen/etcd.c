#include "etcd.h"

#include "protobuf.h"

// Field numbers from etcd's rpc.proto and kv.proto.
enum { RESPONSE_HEADER = 1, HEADER_REVISION = 3 };
enum { PUT_KEY = 1, PUT_VALUE = 2 };
enum { RANGE_KEY = 1, RANGE_RESPONSE_KVS = 2 };
enum { KV_KEY = 1, KV_MOD_REVISION = 3, KV_VALUE = 5 };
enum { TXN_COMPARE = 1, TXN_SUCCESS = 2, TXN_FAILURE = 3, TXN_RESPONSE_SUCCEEDED = 2, TXN_RESPONSE_RESULTS = 3 };
enum { COMPARE_TARGET = 2, COMPARE_KEY = 3, COMPARE_MOD_REVISION = 6 };
enum { OP_RANGE = 1, OP_PUT = 2 };

enum { TARGET_MOD_REVISION = 2 };

Slice etcd_method(Operation operation) {
    switch (operation) {
    case OPERATION_PUT: return LITERAL("/etcdserverpb.KV/Put");
    case OPERATION_UPDATE: return LITERAL("/etcdserverpb.KV/Txn");
    default: return LITERAL("/etcdserverpb.KV/Range");
    }
}

static void encode_put(Buffer *message, const Client *client) {
    protobuf_add_bytes(message, PUT_KEY, client_key(client));
    protobuf_add_bytes(message, PUT_VALUE, client->value);
}

static void encode_update(Buffer *message, const Client *client) {
    static Buffer comparison;
    comparison.size = 0;
    protobuf_add_number(&comparison, COMPARE_TARGET, TARGET_MOD_REVISION);
    protobuf_add_bytes(&comparison, COMPARE_KEY, client_key(client));
    protobuf_add_number(&comparison, COMPARE_MOD_REVISION, client->position);
    protobuf_add_bytes(message, TXN_COMPARE, buffer_slice(&comparison));

    size_t range_size = protobuf_field_size(KEY_BYTES);
    size_t put_size = range_size + protobuf_field_size(client->value.size);
    protobuf_begin(message, TXN_SUCCESS, protobuf_field_size(put_size));
    protobuf_begin(message, OP_PUT, put_size);
    encode_put(message, client);

    protobuf_begin(message, TXN_FAILURE, protobuf_field_size(range_size));
    protobuf_begin(message, OP_RANGE, range_size);
    protobuf_add_bytes(message, RANGE_KEY, client_key(client));
}

void etcd_encode(Buffer *message, Operation operation, const Client *client) {
    switch (operation) {
    case OPERATION_PUT: encode_put(message, client); break;
    case OPERATION_UPDATE: encode_update(message, client); break;
    default: protobuf_add_bytes(message, RANGE_KEY, client_key(client));
    }
}

static const char *verify_write(Slice response, Client *client) {
    return client_advance(client, protobuf_number(protobuf_bytes(response, RESPONSE_HEADER), HEADER_REVISION));
}

static const char *verify_update(Slice response, Client *client) {
    Slice result = protobuf_bytes(response, TXN_RESPONSE_RESULTS);
    if (!protobuf_number(response, TXN_RESPONSE_SUCCEEDED)) {
        // The next update starts from the stored revision, as Kubernetes' does.
        Slice stored = protobuf_bytes(protobuf_bytes(result, OP_RANGE), RANGE_RESPONSE_KVS);
        client->position = protobuf_number(stored, KV_MOD_REVISION);
        return "the comparison of an update failed";
    }
    if (protobuf_bytes(result, OP_PUT).data == NULL) return "an update lacks the result of its put";
    return verify_write(response, client);
}

static const char *verify_get(Slice response, const Client *client) {
    Slice stored = protobuf_bytes(response, RANGE_RESPONSE_KVS);
    if (!slice_equals(protobuf_bytes(stored, KV_KEY), client_key(client))) return "a read did not return its key";
    if (!slice_equals(protobuf_bytes(stored, KV_VALUE), client->value)) return "a read returned the wrong value";
    return NULL;
}

const char *etcd_verify(Slice response, Operation operation, Client *client) {
    switch (operation) {
    case OPERATION_PUT: return verify_write(response, client);
    case OPERATION_UPDATE: return verify_update(response, client);
    default: return verify_get(response, client);
    }
}
