/**
 * @param {import("../core/transport.js").Transport} transport @param {Condition[]} conditions
 * @param {Operation[]} operations
 * @param {import("../core/transport.js").WriteOptions & import("./keys.js").Lifetime
 *   & { otherwise?: Operation[] }} options
 */
export function transact(transport: import("../core/transport.js").Transport, conditions: Condition[], operations: Operation[], options: import("../core/transport.js").WriteOptions & import("./keys.js").Lifetime & {
    otherwise?: Operation[];
}): Promise<{
    succeeded: any;
    revision: any;
    results: any[];
}>;
/** @param {Operation} operation */
export function operationOf(operation: Operation): {
    put: {
        value: string;
        value_base64?: undefined;
        key: string;
    } | {
        value_base64: string;
        value?: undefined;
        key: string;
    };
    get?: undefined;
    delete?: undefined;
} | {
    get: {
        key: string;
    };
    put?: undefined;
    delete?: undefined;
} | {
    delete: {
        key: string;
    };
    put?: undefined;
    get?: undefined;
};
export type Integer = import("../base/json.js").Integer;
export type Value = import("./keys.js").Value;
export type Condition = {
    key: string;
} & ({
    exists: boolean;
} | {
    revision: Integer;
} | {
    value: Value;
});
export type Operation = {
    put: string;
    value: Value;
} | {
    delete: string;
} | {
    get: string;
};
