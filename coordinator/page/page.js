// @ts-check
// Keeps the view that the coordinator has sent as it would send it now. Without it the page works, and stands still.
"use strict";

const QUIET_MS = 6000; // the coordinator says something every second
const BETWEEN_MS = 1000; // two looks at most so often
const ASK_MS = 8000;

const state = /** @type {HTMLElement} */ (document.getElementById("state"));
let heardAt = Date.now();
let isAsking = false;
let isStale = false;
let isOut = false;

/** @returns {HTMLElement} */
const view = () => /** @type {HTMLElement} */ (document.getElementById("view"));

/** @param {string} text */
function say(text) {
  if (state.textContent !== text) state.textContent = text;
}

/**
 * Makes `now` like `next`, and leaves alone what is the same: focus, selection and scrolling stay.
 * @param {Element} now
 * @param {Element} next
 */
function become(now, next) {
  // Details that the user has unfolded stay open.
  for (const { name } of Array.from(now.attributes)) if (!next.hasAttribute(name) && name !== "open") now.removeAttribute(name);
  for (const { name, value } of Array.from(next.attributes)) if (now.getAttribute(name) !== value) now.setAttribute(name, value);
  const wanted = Array.from(next.childNodes);
  wanted.forEach((child, index) => {
    const old = now.childNodes[index];
    if (!old) now.appendChild(child);
    else if (old instanceof Element && child instanceof Element && old.tagName === child.tagName) become(old, child);
    else if (old.nodeType === Node.TEXT_NODE && child.nodeType === Node.TEXT_NODE) {
      if (old.nodeValue !== child.nodeValue) old.nodeValue = child.nodeValue;
    } else now.replaceChild(child, old);
  });
  while (now.childNodes.length > wanted.length) now.removeChild(/** @type {ChildNode} */ (now.lastChild));
}

async function look() {
  if (isAsking || isOut) {
    isStale = true;
    return;
  }
  isAsking = true;
  isStale = false;
  const patience = new AbortController();
  const over = setTimeout(() => patience.abort(), ASK_MS);
  try {
    const answer = await fetch(location.href, { cache: "no-store", signal: patience.signal });
    if (answer.status === 401) return signedOut();
    const next = new DOMParser().parseFromString(await answer.text(), "text/html");
    const content = next.getElementById("view");
    if (content) become(view(), content);
    document.title = next.title;
    heardAt = Date.now();
    say("");
  } catch {
    isStale = true; // the interval below asks again
  } finally {
    clearTimeout(over);
    setTimeout(() => {
      isAsking = false;
      if (isStale) look();
    }, BETWEEN_MS);
  }
}

function signedOut() {
  isOut = true;
  say("You are signed out. `jettyfleet ui` prints an address that signs you in again.");
}

/** @param {{clusters?: string[], out?: boolean}} news What the coordinator has just said. */
function hear(news) {
  heardAt = Date.now();
  if (news.out) return signedOut();
  const follows = view().dataset.follows;
  const changed = news.clusters || [];
  if (state.textContent || changed.includes("*") || (follows && changed.length > 0 && (follows === "*" || changed.includes(follows)))) look();
}

// Browsers allow few connections to a host: one tab listens, and tells the others.
const tabs = new BroadcastChannel("jettyfleet");
tabs.onmessage = (/** @type {MessageEvent} */ message) => hear(message.data);

function listen() {
  const stream = new EventSource("/live");
  stream.onmessage = (message) => {
    const news = JSON.parse(message.data);
    hear(news);
    tabs.postMessage(news);
  };
  // The browser gives up where the answer is no stream, as it is once nobody is signed in.
  stream.onerror = () => {
    if (stream.readyState !== EventSource.CLOSED || isOut) return;
    look();
    setTimeout(listen, BETWEEN_MS);
  };
  return new Promise(() => {}); // for as long as the tab is there
}
if (navigator.locks) navigator.locks.request("jettyfleet-live", listen);
else listen();

setInterval(() => {
  if (isOut || Date.now() - heardAt < QUIET_MS) return;
  const time = view().querySelector("time:last-of-type");
  say(`The coordinator is not responding. Last updated at ${time ? time.textContent : "an earlier time"} UTC.`);
  look();
}, BETWEEN_MS);
