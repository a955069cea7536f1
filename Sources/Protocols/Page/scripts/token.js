// The sign-in form.

function askForToken(message = token ? "This token was rejected." : "This cluster requires a token.") {
  if (isLocked) return;
  isLocked = true;
  current.stop.abort();
  clearJobWarning();
  const field = el("input", { id: "token", type: "password", autocomplete: "off", required: "" });
  const unlock = (event) => {
    event.preventDefault();
    token = field.value.trim();
    sessionStorage.setItem("token", token);
    isLocked = false;
    isLimited = false;
    nextQueueCheck = 0;
    byId("view").hidden = false;
    poll();
    route();
  };
  byId("view").hidden = true;
  showVerdict("locked", [
    el("h1", {}, el("strong", {}, message)),
    el("p", {}, "The page shows what the token may read. The token is kept until you close this tab."),
    el("form", { onsubmit: unlock },
      el("label", { for: "token", class: "hidden" }, "Token"), field, el("button", { class: "button" }, "Sign in")),
  ], message);
  field.focus();
}
