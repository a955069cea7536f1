// Mock nodes that report their cluster's members.

import { serve } from "./cluster.js";

export class MockCluster {
  /** The members at each index. */
  history = [[]];

  constructor(id) {
    this.id = id;
  }

  static async ofThree() {
    const cluster = new MockCluster("ours");
    for (let count = 0; count < 3; count++) await cluster.add();
    return cluster;
  }

  get members() {
    return this.history.at(-1);
  }

  async add() {
    const node = new MockNode(this);
    node.url = await serve((request, response) => node.respond(request, response));
    this.history.push([...this.members, node]);
    return node;
  }

  remove(node) {
    this.history.push(this.members.filter((each) => each !== node));
  }

  /** A new process of this cluster listens at the node's address. */
  takeOver(node) {
    Object.assign(node, { cluster: this, isDead: false, requests: [] });
    this.history.push([...this.members, node]);
  }
}

class MockNode {
  isDead = false;
  /** The index beyond which it has applied nothing. */
  stuckAt;
  /** Replaces its response with the list of members. */
  onList;
  requests = [];
  /** The open responses of watches. */
  watches = [];

  constructor(cluster) {
    this.cluster = cluster;
  }

  get paths() {
    return this.requests.map(({ url }) => url);
  }

  respond(request, response) {
    if (this.isDead) return response.destroy();
    this.requests.push(request);
    const { id, history } = this.cluster;
    const index = this.stuckAt ?? history.length - 1;
    const tag = `${id}-${index}`;
    const isMember = history[index].includes(this);
    if (isMember) response.setHeader("Raftd-Members", tag);
    if (request.url === "/livez") return response.setHeader("Raftd-Cluster", id).end();
    if (!isMember) return response.writeHead(503).end('{"error":"not a member","code":"unavailable"}');
    if (request.url.startsWith("/v1/watch")) {
      response.setHeader("Content-Type", "text/event-stream").flushHeaders();
      return this.watches.push(response);
    }
    if (request.url !== "/v1/members") return response.end('{"revision":1}');
    if (this.onList) return this.onList(response);
    const members = history[index].map(({ url }) => ({ node_id: url, client_address: url.replace("http://", "") }));
    response.end(JSON.stringify({ cluster_id: id, node_id: this.url, tag, index, members }));
  }
}
