// Which addresses a client may learn from a list of members. Nothing here does I/O, except through `resolve`.

/** @typedef {(name: string) => Promise<string[]>} Resolver The IP addresses of a name, or none if the lookup fails. */
/**
 * @typedef {object} Members What a client knows of its cluster's members.
 * @property {string} clusterId
 * @property {string} tag The value of the header Raftd-Members for this list.
 * @property {number} index A higher one is newer.
 * @property {string[]} learned The addresses of the members that have no given address of their own.
 * @property {string[]} listed The given addresses that lead to a member.
 * @property {string[]} departed The given addresses that led to a member in an earlier list, and no longer do.
 */

const ADDRESS = /^(https?:\/\/)?([a-z0-9_.-]+|\[[0-9a-f:.]+]):[1-9]\d{0,4}$/i;
/** These three are for the canonical form in which `URL` writes a host. */
const IP = /^(\[.*]|[\d.]+)$/;
const LOOPBACK = /^(127\..*|\[::1]|\[::ffff:7f[0-9a-f]{2}:[0-9a-f]+])$/;
const WILDCARD = /^(0\.0\.0\.0|\[::]|\[::ffff:0:0])$/;
/** RFC 6761 reserves these names, whatever a resolver says. */
const LOCALHOST = /(^|\.)localhost\.?$/;

/** For one list, since it caches its lookups. */
export class Rules {
  #given;
  #isAllowed;
  #resolve;
  /** @type {Map<string, string[]>} */
  #resolved = new Map();

  /**
   * @param {string[]} given @param {(url: string) => boolean} isAllowed Whether the client could be given an address.
   * @param {Resolver} resolve
   */
  constructor(given, isAllowed, resolve) {
    this.#given = given;
    this.#isAllowed = isAllowed;
    this.#resolve = resolve;
  }

  /**
   * Undefined if nothing may be learned from that address. Throws for a malformed or incomplete document.
   * @param {any} document What `source` has sent for `/v1/members`. @param {string} source @param {Members} [known]
   * @returns {Promise<Members | undefined>}
   */
  async members(document, source, known) {
    const { cluster_id: clusterId, tag, index } = document;
    if (typeof clusterId !== "string" || !clusterId || typeof tag !== "string" || !Number.isInteger(index)) {
      throw new TypeError("the list of members is malformed");
    }
    /** @type {Map<string, string>} */
    const urls = new Map();
    for (const member of document.members) {
      const url = urlOf(member.client_address);
      if (url) urls.set(member.node_id, url);
    }
    if (known?.clusterId !== clusterId) known = undefined;
    if (this.#given.includes(source)) {
      const self = document.members.find((/** @type {any} */ member) => member.node_id === document.node_id);
      if (!self?.client_address) throw new Error("the node has not announced its client address yet");
      // Otherwise it is a proxy or a tunnel, and the members' own addresses may mean something else here.
      const own = urls.get(document.node_id);
      if (!own || !await this.#leadsTo(source, own)) return undefined;
    } else if (!known) return undefined;
    const advertised = [...new Set(urls.values())];
    /** @type {string[]} */
    const listed = [];
    const covered = new Set(this.#given);
    for (const given of this.#given) {
      const targets = await filter(advertised, (url) => this.#leadsTo(given, url));
      if (targets.length > 0) listed.push(given);
      // A name for several members cannot choose among them.
      if (targets.length === 1) covered.add(targets[0]);
    }
    const learned = await filter(advertised.filter((url) => !covered.has(url)), (url) => this.#mayLearn(url, source));
    const earlier = known && listed.length + learned.length > 0 ? [...known.listed, ...known.departed] : [];
    return { clusterId, tag, index, learned, listed, departed: earlier.filter((url) => !listed.includes(url)) };
  }

  /** @param {string} given @param {string} advertised */
  async #leadsTo(given, advertised) {
    const one = new URL(given);
    const other = new URL(advertised);
    if (one.pathname !== "/" || one.port !== other.port || one.protocol !== other.protocol) return false;
    if (one.hostname === other.hostname) return true;
    const ips = await this.#ips(given);
    return (await this.#ips(advertised)).some((ip) => ips.includes(ip));
  }

  /** @param {string} url @param {string} source */
  async #mayLearn(url, source) {
    if ((source.startsWith("https:") && !url.startsWith("https:")) || !this.#isAllowed(url)) return false;
    const ips = await this.#ips(url);
    if (ips.some((ip) => WILDCARD.test(ip))) return false;
    if (!ips.some((ip) => LOOPBACK.test(ip))) return true;
    const sender = await this.#ips(source);
    return sender.length > 0 && sender.every((ip) => LOOPBACK.test(ip));
  }

  /** @param {string} url */
  async #ips(url) {
    const { hostname } = new URL(url);
    if (IP.test(hostname)) return [hostname];
    if (LOCALHOST.test(hostname)) return ["127.0.0.1", "[::1]"];
    const ips = this.#resolved.get(hostname) ?? (await this.#resolve(hostname)).map(canonical);
    this.#resolved.set(hostname, ips);
    return ips;
  }
}

/**
 * Undefined unless it is a host and a port, with an optional scheme.
 * @param {unknown} address
 */
function urlOf(address) {
  if (typeof address !== "string" || !ADDRESS.test(address)) return undefined;
  try {
    return new URL(address.includes("://") ? address : `http://${address}`).origin;
  } catch {
    return undefined;
  }
}

/** @param {string} ip */
function canonical(ip) {
  return ip.includes(":") ? new URL(`http://[${ip.replace(/%.*/, "")}]`).hostname : ip;
}

/** @param {string[]} urls @param {(url: string) => Promise<boolean>} test */
async function filter(urls, test) {
  const passed = [];
  for (const url of urls) if (await test(url)) passed.push(url);
  return passed;
}
