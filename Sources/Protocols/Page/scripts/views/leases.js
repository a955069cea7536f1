// The Leases tab.

function leases(parameters, signal) {
  const prefix = parameters.get("prefix") ?? "";
  const isEtcd = parameters.get("api") === "etcd";
  const list = isEtcd ? etcdLeaseList(prefix, signal) : leaseList(prefix, signal);
  const apis = el("p", { class: "bar" }, soft("API"),
    choice("raftd", !isEtcd, to("leases")), choice("etcd", isEtcd, to("leases", { api: "etcd" })));
  // No event reports leases. etcd's API lists all of them in one response, so that is read less often.
  const refresh = () => isForbidden(list.failure) || list.refresh();
  const search = isEtcd ? "Lease ID prefix" : "Lease prefix";
  return { tab: "leases", search, elements: [apis, ...list.elements], list, tick: isEtcd ? slowly(refresh) : refresh };
}

function leaseList(prefix, signal) {
  return new List({
    columns: columnsOf(
      "Lease:text", "Owner:text", "Value:text", "Fencing token:number", "Expires in:number expiry", "TTL:number"),
    pages: pagesOf(`v1/leases?prefix=${encodeURIComponent(prefix)}`, (answer) => answer.leases, signal),
    item: (lease) => {
      const { name, owner, value, token, ttl } = lease;
      const expiry = timerCell(leaseTimer(lease, signal));
      return { id: name, cells: [shown(name), shown(owner), value ? prose(value) : null, token, expiry, period(ttl)] };
    },
    empty: "No matching leases.",
  });
}

/** IDs are hexadecimal, as etcdctl prints them. */
function etcdLeaseList(prefix, signal) {
  const hexOf = (id) => BigInt.asUintN(64, BigInt(id)).toString(16).padStart(16, "0");
  return new List({
    columns: columnsOf("Lease ID:rest", "Expires in:number expiry", "TTL:number"),
    pages: async function* (count) {
      const { leases = [] } = await readEtcd("lease/leases", {}, signal);
      const ids = leases.map((lease) => lease.ID).filter((id) => hexOf(id).startsWith(prefix.toLowerCase()));
      yield* slicedPages(ids, count);
    },
    item: (id) => {
      const timer = etcdLeaseTimer(id, signal);
      const granted = timerCell(timer, ({ ttl }) => (ttl ? period(ttl) : null));
      return { id, cells: [el("code", {}, hexOf(id)), timerCell(timer), granted] };
    },
    empty: "No matching etcd leases.",
  });
}
