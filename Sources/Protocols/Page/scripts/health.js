// The health poll and the status at the top of the page.

/** What `/v1/cluster` said last, and when. */
let report = null;
let reportTime = 0;
/** What can be read here: the `latest`, what the node `itself` has while nobody leads, or `nothing` while it does not
    answer. */
let reach = "latest";
let pollTimer = null;
let polls = 0;
let isLocked = false;
/** True if the token may not read `/v1/cluster`. The page then polls `/raft/status`, which any token may read. */
let isLimited = false;
let nodeName = "This node";
let isCauseShown = false;

/** Asks how the cluster is, and again after 2 s. */
async function poll() {
  clearTimeout(pollTimer);
  if (document.hidden || isLocked) return;
  pollTimer = setTimeout(poll, SECONDS_BETWEEN_POLLS * 1000);
  const [before, turn] = [reach, (polls += 1)];
  const answer = await request(isLimited ? "raft/status" : "v1/cluster", AbortSignal.timeout(1800))
    .then((response) => response.json())
    .catch((failure) => failure);
  if (turn !== polls || isLocked) return;
  if (isForbidden(answer) && !isLimited) {
    isLimited = true;
    report = null;
    return poll();
  }
  if (answer instanceof Error) {
    reach = "nothing";
    showVerdict("gone", silenceOf(answer), "The node is unavailable.");
  } else if (isLimited) {
    nodeName = answer.node_id;
    reach = answer.leader_id === null ? "itself" : "latest";
    showLimitedStatus();
  } else {
    report = answer;
    nodeName = report.asked;
    reportTime = Date.now();
    reach = report.leader_id === null ? "itself" : "latest";
    showVerdict(report.status, verdictOf(report), report.troubles[0]?.message ?? report.verdict);
  }
  updateAges();
  current.tick?.();
  if (reach === "latest") checkQueues();
  if (reach !== before && reach !== "nothing") current.list?.refresh();
}

/** - `announced`: for screen readers, said once as long as it stays the same. */
function showVerdict(status, content, announced) {
  byId("masthead").dataset.status = status;
  showTitle();
  update(byId("verdict"), el("div", { id: "verdict" }, content));
  if (byId("announcer").textContent !== announced) byId("announcer").textContent = announced;
}

function showTitle() {
  const { status = "connecting" } = byId("masthead").dataset;
  const health = status === "gone" ? "Unavailable" : status[0].toUpperCase() + status.slice(1);
  document.title = `${health}${problemQueues.length > 0 ? ", jobs need attention" : ""} – raftd`;
}

function verdictOf({ verdict, cure, troubles, asked, cluster_id: cluster, members }) {
  const own = members.find((member) => member.node_id === asked);
  const [, status, rest] = verdict.match(/^(.+?[:.])(.*)$/s) ?? [null, verdict, ""];
  const summary = own?.role === "removed"
    ? removalOf(asked, verdict)
    : [el("h1", {}, el("strong", {}, status), rest), cure && el("p", {}, withCommand(cure))];
  // A node without a leader adds its own account of the same problem.
  const account = troubles.slice(1).find(({ message }) => message.startsWith(`${asked} reports: `));
  const others = troubles.slice(1).filter((trouble) => trouble !== account);
  const ontoggle = ({ target }) => (isCauseShown = target.open);
  return [
    summary,
    account && el("details", { open: isCauseShown && "", ontoggle },
      el("summary", {}, "Cause"), el("p", {}, account.message, " ", soft(account.cure))),
    others.length > 0 && el("ul", {}, others.map(({ message, cure }) =>
      el("li", {}, el("strong", {}, "Also: "), message, " ", soft(withCommand(cure))))),
    el("p", { class: "soft" },
      `Reported by ${asked}, raftd ${own?.version}, cluster ${(cluster ?? "not formed").slice(0, 8)}`),
  ];
}

/** The first sentence of `verdict` states the removal, and the others give advice. */
function removalOf(name, verdict) {
  return [
    el("h1", {}, el("strong", {}, "Removed:"), ` ${name} is no longer a member. Use another node.`),
    el("p", {}, withCommand(verdict.replace(/^.*?\.( |$)/s, ""))),
  ];
}

function showLimitedStatus() {
  const hasLeader = reach === "latest";
  const headline = hasLeader ? `Connected to ${nodeName}.` : `${nodeName} has no leader.`;
  const signIn = { id: "sign-in", class: "button", onclick: () => askForToken("Enter a token.") };
  showVerdict(hasLeader ? "connected" : "critical", [
    el("h1", {}, el("strong", {}, headline)),
    el("p", { class: "soft" }, token ? "This token has limited access. " : "Access without a token is limited. ",
      el("button", signIn, token ? "Use another token" : "Use a token")),
  ], headline);
}

function silenceOf(failure) {
  const others = (report?.members ?? []).filter((member) => member.client_address && member.node_id !== nodeName);
  const [what, why] =
    failure instanceof Refusal ? ["returned an error", `: ${failure.message}. `] : ["is unreachable", ". "];
  return [
    el("h1", {}, el("strong", {}, `${nodeName} ${what}${why}`), `Retrying every ${SECONDS_BETWEEN_POLLS} s.`),
    report && el("p", {}, `The data below is ${duration((Date.now() - reportTime) / 1000)} old.`),
    others.length > 0 && el("p", {}, "Try another node: ", others.map((other) => [pageOf(other), " "])),
  ];
}

/** An address has its scheme in front if it is not `http`. */
function pageOf({ client_address: address, node_id: name }, text = name) {
  return link(new URL("/ui", address.replace(/^(?!\w+:\/\/)/, "http://")), text);
}

/** A cure, with a button that copies the command in it. */
function withCommand(cure) {
  return cure.split(/(raftctl(?: (?!against |and |to |with )[^\s,;]+)+)/).map((part, place) =>
    place % 2 === 0 ? part : copyable(part));
}

const copyable = (command) => [el("code", {}, command), " ", el("button", { class: "button", onclick: copy }, "Copy")];

/** Copies the text before the button. The clipboard's newer API is only there with TLS. */
function copy({ target: button }) {
  getSelection().selectAllChildren(button.previousElementSibling);
  button.textContent = document.execCommand("copy") ? "Copied" : "Press Ctrl-C";
}
