// The Keys tab.

/** One level of the tree that the slashes make of the keys. */
function keys(parameters, signal) {
  const prefix = parameters.get("prefix") ?? "";
  const base = folderOf(prefix);
  const scope = `prefix=${encodeURIComponent(prefix)}`;
  const ttls = new KeyTTLs(prefix, signal);
  const list = new List({
    columns: columnsOf("Key:text rest", "Expires in:number expiry", "TTL", "Size:number", "Revision:number"),
    pages: pagesOf(`v1/kv?delimiter=/&values=false&${scope}`, levelItems, signal),
    item: (item) => keyRow(item, base, ttls, signal),
    empty: "No matching keys.",
  });
  const steps = trail(link(to("keys"), "All keys"), ...folderLinks("keys", base));
  if (base.startsWith("langgraph/")) steps.append(" · ", link(to("threads"), "Show as threads"));
  return { tab: "keys", search: "Key prefix", elements: [steps, ...list.elements], list, scope };
}

const levelItems = ({ entries, prefixes, prefixes_base64: binary = [] }) =>
  [...entries, ...prefixes.map((key) => ({ key })), ...binary.map((key_base64) => ({ key_base64 }))]
    .map((item) => ({ ...item, key: item.key ?? atob(item.key_base64) }))
    .sort((one, other) => compareNames(one.key, other.key));

function keyRow(item, base, ttls, signal) {
  const { key, key_base64: encoded, size, revision } = item;
  const facts = () => (size === undefined ? Array(4).fill(null) : [...ttls.cells(item), bytes(size), revision]);
  // Clients of etcd may write keys that no path can name.
  if (encoded) return { id: key, cells: [`${encoded} (Base64)`, ...facts()] };
  const title = shown(key.slice(base.length) || key);
  if (size === undefined) {
    const folder = el("a", { class: "level folder", href: to("keys", { prefix: key }) }, title);
    return { id: key, cells: [folder, ...facts()] };
  }
  const unfold = async () => {
    const readValue = () => read(pathOf("kv", key), signal);
    const response = await readValue();
    const whole = Number(response.headers.get("Content-Length"));
    return viewer(await beginningOf(response), whole, () => download("kv", key), readValue);
  };
  return { id: key, cells: [title, ...facts()], unfold };
}

/** The columns `Expires in` and `TTL`. Listings have no TTLs, so the cells are filled after the rows are shown, once
    for each revision. */
class KeyTTLs {
  constructor(prefix, signal) {
    Object.assign(this, { prefix, signal, known: new Map(), pending: new Set(), queue: Promise.resolve() });
    /** The granted TTLs of etcd leases in seconds, by ID. */
    this.granted = new Map();
    this.mayListLeases = true;
  }

  cells(item) {
    const id = item.key_base64 ?? item.key;
    if (this.known.get(id)?.revision !== item.revision) {
      const [expiry, cell] = [el("span", { class: "ttl" }), el("span", { class: "ttl" })];
      this.known.set(id, { ...item, expiry, cell, isLoaded: false });
    }
    const entry = this.known.get(id);
    if (!entry.isLoaded) {
      if (this.pending.size === 0) this.queue = this.queue.then(() => pause(0)).then(() => this.loadPending());
      this.pending.add(entry);
    }
    return [entry.expiry, entry.cell];
  }

  /** A cell that fails is retried at the next refresh. */
  async loadPending() {
    const entries = [...this.pending].filter((entry) => !entry.isLoaded);
    this.pending.clear();
    try {
      await this.loadOwn(entries.filter((entry) => !entry.key_base64));
      const others = entries.filter((entry) => !entry.isLoaded);
      for (let start = 0; start < others.length; start += ROWS) await this.loadEtcd(others.slice(start, start + ROWS));
      await this.loadAttached(others.filter((entry) => !entry.isLoaded));
    } catch (failure) {
      const unknown = () => el("span", { class: "soft", title: explain(failure) }, "unknown");
      for (const entry of entries) if (!entry.isLoaded) entry.cell.replaceChildren(unknown());
    }
  }

  /** `timer` is absent for a key that does not expire. */
  fill(entry, timer, ...content) {
    entry.isLoaded = true;
    if (timer) entry.expiry.replaceChildren(timerCell(timer));
    entry.cell.replaceChildren(...content);
  }

  /** A key written with a TTL has the lease `kv/KEY`, whose token is the revision of that write. Each request starts
      at the first key that is left, which skips the leases in subfolders. */
  async loadOwn(entries) {
    const path = `v1/leases?prefix=${encodeURIComponent(`kv/${this.prefix}`)}&limit=${ROWS}&start_after=`;
    let left = entries.toSorted((one, other) => compareNames(one.key, other.key));
    while (left.length > 0) {
      const { leases, next } = await readJSON(path + justBefore(`kv/${left[0].key}`), this.signal);
      const byName = new Map(leases.map((lease) => [lease.name, lease]));
      for (const entry of left) {
        const lease = byName.get(`kv/${entry.key}`);
        if (lease?.token === entry.revision) this.fill(entry, leaseTimer(lease, this.signal), period(lease.ttl));
      }
      left = next === null ? [] : left.slice(1).filter(({ key }) => compareNames(next, `kv/${key}`) < 0);
    }
  }

  /** Only etcd's API reports the etcd lease of a key. */
  async loadEtcd(entries) {
    const success = entries.map(({ key, key_base64: encoded }) => {
      const base64 = encoded ?? btoa(String.fromCharCode(...utf8(key)));
      return { request_range: { key: base64, keys_only: true, serializable: reach === "itself" } };
    });
    const { responses } = await readEtcd("kv/txn", { success }, this.signal);
    for (const [place, entry] of entries.entries()) {
      const id = responses[place].response_range.kvs?.[0].lease;
      if (id && !this.granted.has(id)) {
        this.granted.set(id, Number((await readEtcd("lease/timetolive", { ID: id }, this.signal)).grantedTTL));
      }
      const ttl = this.granted.get(id);
      if (ttl) this.fill(entry, etcdLeaseTimer(id, this.signal), period(ttl), soft(" etcd lease"));
    }
  }

  /** Keys written with `lease=`. Only the lease records the attachment, so all readable leases are searched. */
  async loadAttached(entries) {
    const left = new Map(entries.map((entry) => [`${entry.revision} ${entry.key}`, entry]));
    const pages = pagesOf("v1/leases?keys=true", (answer) => answer.leases, this.signal, MOST_ROWS)(MOST_ROWS);
    for (let requests = 0, isLast = false; this.mayListLeases && left.size > 0 && !isLast; requests += 1) {
      if (requests === MOST_LEASE_REQUESTS) throw new Error("there are too many leases to search");
      const page = await pages.next().catch((failure) => {
        if (!isForbidden(failure)) throw failure;
        this.mayListLeases = false;
      });
      isLast = page?.value.isLast;
      for (const lease of page?.value.items ?? []) {
        for (const id of lease.keys.map(({ key, revision }) => `${revision} ${key}`).filter((id) => left.has(id))) {
          const name = el("a", { class: "lease", href: to("leases", { prefix: lease.name }) }, shown(lease.name));
          this.fill(left.get(id), leaseTimer(lease, this.signal), period(lease.ttl), soft(" lease "), name);
          left.delete(id);
        }
      }
    }
    for (const entry of left.values()) this.fill(entry);
  }
}
