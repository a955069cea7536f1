import Raft
import StateMachine

extension OpenAPISchemas {
    /// The schemas of `/v1/tokens`.
    static let tokens: String = """
        {"Identifier": {"type": "string", "pattern": "^[A-Za-z0-9][A-Za-z0-9._-]*$",
            "maxLength": \(NodeName.maximumSize), "description": "The name of a token, or the ID of a node."},
         "NewToken": {"description": "The client generates the token, and sends only its ID and its SHA-256. Both are \
        required, except that `anonymous`, whose rules apply to requests without a token, has neither.",
            "fields": {"name": "Identifier", "id?": "hex16", "sha256?": "hex64",
                "read?": {"type": "array", "items": "string",
                    "description": "Rules such as `kv/app/*`, `*` or `metrics`."},
                "write?": {"type": "array", "items": "string", "description": "Rules such as `kv/app/*` or `*`."},
                "admin?": "boolean",
                "expires_in?": {"type": "integer", "minimum": 0, "description": "Seconds; at most 100 years."}}},
         "NewSecret": {"fields": {"id": "hex16", "sha256": "hex64",
            "overlap?": {"type": "integer", "minimum": 0, "default": 3600,
                "description": "Seconds for which the old secret remains valid; at most 100 years."}}},
         "TokenWritten": {"fields": {"name": "string", "revision": "count"}},
         "Tokens": {"fields": {"closed": {"type": "boolean", "description": "True if authentication is enabled."},
            "tokens": [{"fields": {"name": "string", "read": ["string"], "write": ["string"], "admin": "boolean",
                "created_at": "time", "created_by": "string", "expires_at": "time|null",
                "secrets": [{"fields": {"id": "hex16", "expires_at": "time|null"}}]}}]}}}
        """

    /// The schemas of `/v1/backups`.
    static let backups: String = """
        {"BeginBackup": {"fields": {"interval?": {"type": ["integer", "null"], "minimum": 1, "maximum": 31622400,
            "description": "Seconds between scheduled backups. With it, the request fails unless one is due."}}},
         "Shipment": {"fields": {"shipper": "index", "through": "index", "needed_backup?": "index|null",
            "interval": {"type": "integer", "minimum": 1, "maximum": \(Shipment.intervalSeconds.upperBound)},
            "chain": {"type": "integer", "minimum": 0, "maximum": \(Backups.maximumMilliseconds)},
            "time": {"type": "integer", "minimum": 0, "maximum": \(Backups.maximumMilliseconds)},
            "host": {"type": "string", "maxLength": \(BackupState.maximumLocationBytes)},
            "location": {"type": "string", "maxLength": \(BackupState.maximumLocationBytes)}}},
         "RenewBackup": {"fields": {"revision?": "index|null"}},
         "CompleteBackup": {"fields": {"revision": "index", "size": "index",
            "location": {"type": "string", "maxLength": \(BackupState.maximumLocationBytes)}, "scheduled": "boolean"}}}
        """

    static let storage: String = """
        {"PurgeStarted": {"fields": {"index": "count"}},
         "Purge": {"fields": {"index": "count", "done": "boolean", "blocked": "boolean",
            "members": [{"fields": {"node_id": "string",
            "done": "boolean", "reason": "string|null", "leftovers": ["string"]}}],
            "removed_disks": [{"fields": {"node_id": "string", "instance_id": "string", "removed": "string"}}]}},
         "Usage": {"fields": {"size": "count", "staged": "count", "uncompacted_history": "count",
            "sessions": "UsageGroup", "keys": "UsageGroup", "heaps": "UsageGroup"}},
         "UsageGroup": {"fields": {"count": "count", "size": "count",
            "prefixes": [{"fields": {"prefix": "string", "count": "count", "size": "count"}}],
            "largest": [{"fields": {"name": "string", "size": "count"}}]}}}
        """

    /// The schemas of `/v1/cluster` and `/raft`.
    static let cluster: String = """
        {"Cluster": {"fields": {"status": {"enum": ["healthy", "degraded", "critical"]}, "verdict": "string",
            "cure": "string|null",
            "troubles": [{"fields": {"status": {"enum": ["degraded", "critical"]}, "kind": "string",
                "members": ["string"], "since": "string", "message": "string", "cure": "string"}}],
            "asked": "string", "cluster_id": "string|null", "leader_id": "string|null", "term": "count",
            "fault_tolerance": "count", "backups": "object|null", "format_hold": "string|null",
            "purge_pending": ["string"], "saturated_links": [["string"]],
            "members": [{"fields": {"node_id": "string", "address": "string",
                "role": {"enum": ["leader", "follower", "candidate", "learner", "removed", "starting", "silent"]},
                "silent_for": "number|null", "lag": "integer|null", "client_address": "string|null",
                "version": "string|null", "started": "string|null", "last_applied": "integer|null",
                "sync_p99": "number|null", "request_p99": "number|null", "requests": "integer|null",
                "disk_free": "integer|null", "disk_free_inodes": "integer|null", "state_size": "integer|null",
                "state_limit": "integer|null", "contents_size": "integer|null", "contents_limit": "integer|null",
                "sessions_resident": "integer|null", "sessions_archived": "integer|null",
                "contents_missing": "integer|null", "contents_garbage": "integer|null", "log_format": "integer|null",
                "held_format": "integer|null", "round_trip": "number|null", "backlog": "integer|null",
                "leader_priority": "integer|null", "time": "string|null", "setup": "object|null",
                "votes": "boolean", "promoting": "boolean", "term": "integer|null", "commit_index": "integer|null"}}],
            "events": [{"fields": {"time": "time", "node_id": "string", "level": {"enum": ["info", "warning", "error"]},
                "message": "string", "id?": "string|null"}}]}},
         "Timeline": {"fields": {"time": "count", "interval": "count",
            "members": [{"fields": {"node_id": "string", "samples": "object|null"}}],
            "total": {"fields": {"time": ["count"], "writes": ["number"]}},
            "marks": [{"fields": {"id": "string", "time": "count",
                "kind": {"enum": ["elected", "added", "promoted", "replaced", "removed", "failed", "stopped", "returned"]},
                "member": "string", "message": "string"}}],
            "periods": [{"fields": {"kind": {"enum": ["no_leader", "outage", "no_fault_tolerance"]}, "start": "count",
                "end": "count|null"}}]}},
         "Clients": {"fields": {"window": "number",
            "members": [{"fields": {"node_id": "string", "responded": "boolean"}}],
            "clients": [{"fields": {"token": "string|null", "address": "string|null", "requests": "count",
                "errors": "count", "seconds": "number",
                "routes": {"type": "object", "additionalProperties": "count"}}}]}},
         "Members": {"fields": {"cluster_id": "string", "node_id": "string", "tag": "string", "index": "count",
            "members": [{"fields": {"node_id": "string", "address": "string", "client_address": "string|null",
                "votes": "boolean"}}]}},
         "Targets": [{"fields": {"targets": ["string"], "labels": {"fields": {"instance": "string"}}}}],
         "NodeStatus": {"fields": {"node_id": "string", "role": {"enum": ["Leader", "Follower", "Candidate"]},
            "term": "count", "leader_id": "string|null", "commit_index": "count", "last_applied": "count",
            "log_length": "count", "peers": ["string"],
            "peer_addrs": {"type": "object", "additionalProperties": "string"}, "learners": ["string"],
            "promoting": ["string"], "member_ids": {"type": "object", "additionalProperties": "count"},
            "is_learner": "boolean", "cluster_id": "string|null", "first_log_index": "count", "snapshot_index": "count",
            "fault_tolerance": "count", "client_addrs": {"type": "object", "additionalProperties": "string"},
            "removed": "boolean", "not_ready": "string|null",
            "replica_hash": {"fields": {"index": "count", "hash": "string|null", "mismatch": "boolean",
                "convicted": ["string"]}},
            "version": "string", "log_format": "count", "held_format": "integer|null", "format_hold": "string|null"}},
         "Join": {"fields": {"node_id": "Identifier",
            "addr": {"type": "string", "description": "HOST:PORT of the node's cluster port."},
            "as_learner?": "boolean|null"}},
         "MemberChange": {"fields": {
            "node_id": {"type": "string", "description": "A node ID, or a member's HOST:PORT."},
            "member_id?": {"type": ["integer", "null"], "minimum": 1, "maximum": 4294967295,
                "description": "Only for a leave, from `member_ids` in /raft/status. A later member with the same node \
        ID is not removed."},
            "lose_copies?": {"type": ["boolean", "null"],
                "description": "Proceed even if some heap contents are not on a majority of the other members."}}},
         "Transfer": {"fields": {"to": "Identifier"}}}
        """

    /// The schemas of MCP and of etcd's API, whose own specifications define the messages.
    static let protocols: String = """
        {"JSONRPC": {"description": "A JSON-RPC 2.0 message or batch, as the Model Context Protocol defines it."},
         "EtcdMessage": {"type": "object",
            "description": "The JSON form of the call's message in etcd's API. A stream is a sequence of objects; in a \
        response, each is a line with `result` or `error`."},
         "EtcdError": {"fields": {"error": "string", "message": "string",
            "code": {"type": "integer", "description": "The gRPC status code."}}},
         "GatewayError": {"oneOf": ["EtcdError", "Error"]},
         "EtcdVersion": {"fields": {"etcdserver": "string", "etcdcluster": "string"}},
         "EtcdHealth": {"fields": {"health": {"enum": ["true", "false"]}, "reason?": "string"}},
         "EtcdUnhealthy": {"oneOf": ["EtcdHealth", "Error"]}}
        """
}
