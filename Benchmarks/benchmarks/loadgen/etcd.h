// Requests and responses of etcd's KV service.
#pragma once

#include "workload.h"

// The gRPC method's path.
Slice etcd_method(Operation operation);

void etcd_encode(Buffer *message, Operation operation, const Client *client);

// Returns what is wrong with the response, or NULL. Updates the client's position.
const char *etcd_verify(Slice response, Operation operation, Client *client);
