// Everything works without this script. It copies texts, selects whole lists, narrows lists of roles,
// and refreshes the part of a page that has the attribute data-live from the URL in it.
"use strict";

for (const button of document.querySelectorAll("[data-copy]")) button.hidden = false;

document.addEventListener("click", async (event) => {
  const button = event.target.closest("[data-copy]");
  if (!button) return;
  const code = button.previousElementSibling;
  try {
    await navigator.clipboard.writeText(code.textContent);
  } catch { // without TLS, browsers have no clipboard: select the text for Ctrl-C
    getSelection().selectAllChildren(code);
    if (!document.execCommand("copy")) return;
  }
  button.textContent = "Copied";
  setTimeout(() => { button.textContent = "Copy"; }, 2000);
});

for (const all of document.querySelectorAll("[data-all]")) {
  all.hidden = false;
  const boxes = [...all.form.querySelectorAll("tbody input[type=checkbox]")];
  all.form.addEventListener("change", (event) => {
    if (event.target === all) for (const one of boxes) one.checked = all.checked;
    const ticked = boxes.filter((one) => one.checked).length;
    all.checked = ticked === boxes.length;
    all.indeterminate = ticked > 0 && !all.checked;
    all.form.querySelector("[data-ticked]").textContent = ticked ? `${ticked} selected` : "";
  });
}

// An enrolled token lives for 30 days, as on the command line, unless the user has chosen a lifetime.
for (const enroll of document.querySelectorAll("input[type=checkbox][name=enroll]")) {
  enroll.addEventListener("change", () => {
    const days = enroll.form.elements.days, month = days.querySelector("[value='30']");
    if (enroll.checked && month && days.selectedOptions[0].defaultSelected) month.selected = true;
  });
}

for (const field of document.querySelectorAll("[data-narrow]")) {
  field.hidden = false;
  field.addEventListener("keydown", (event) => { if (event.key === "Enter") event.preventDefault(); });
  field.addEventListener("input", () => {
    for (const box of field.parentElement.querySelectorAll("input[type=checkbox]")) {
      box.parentElement.hidden = !box.checked && !box.value.toLowerCase().includes(field.value.toLowerCase());
    }
  });
}

// The claims of a trust have an example for the chosen issuer.
for (const issuer of document.querySelectorAll("select:has([data-example])")) {
  const show = () => { issuer.form.elements.claims.placeholder = issuer.selectedOptions[0].dataset.example; };
  issuer.addEventListener("change", show);
  show();
}

const live = document.querySelector("[data-live]");
const offline = document.getElementById("offline");
let since = ""; // when the page could last be refreshed

async function refresh() {
  if (document.hidden || getSelection().type === "Range") return;
  try {
    const answer = await fetch(live.dataset.live, { signal: AbortSignal.timeout(10000) });
    if (answer.redirected) return location.reload(); // the session has ended
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    const now = page.getElementById("live");
    if (!now) throw page.querySelector("[role=alert]")?.textContent;
    const usable = () => [...live.querySelectorAll("a, button")];
    const [focused, title] = [usable().indexOf(document.activeElement), live.querySelector("h1, .state").textContent];
    live.replaceChildren(...now.childNodes);
    for (const button of live.querySelectorAll("[data-copy]")) button.hidden = false;
    usable()[focused]?.focus();
    // A screen reader says only that the state has changed.
    const state = live.querySelector("h1, .state").textContent;
    if (state !== title) document.getElementById("news").textContent = state;
    offline.hidden = true;
    since = "";
  } catch (fault) {
    since ||= new Date().toLocaleTimeString();
    const text = `What you see is from before ${since}. ${typeof fault === "string" ? fault : "This node does not answer."}`;
    if (offline.textContent !== text) offline.textContent = text;
    offline.hidden = false;
  }
}

if (live) {
  (async () => {
    for (;;) {
      await new Promise((next) => setTimeout(next, 3000));
      await refresh();
    }
  })();
}
