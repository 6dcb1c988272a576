import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

/** The library that changes a document in place. It defines the global `Idiomorph`. */
const IDIOMORPH = readFileSync(
  createRequire(import.meta.url).resolve('idiomorph/dist/idiomorph.min.js'),
  'utf8',
);

/** Defines `keepPlace(change)`, which hides a change of the page from its reader. */
const KEEP_PLACE = `
function isDisplayed(element) {
  return element.isConnected && !element.closest('details:not([open]) > :not(summary)');
}

// Lists what the reader may be looking at, the most likely first. At the top, that is the top.
function listAnchors() {
  if (scrollY <= 0) return [];
  const locate = (element) => ({ element, top: element.getBoundingClientRect().top });
  const inUse = [getSelection().anchorNode?.parentElement, document.activeElement]
    .filter((element) => element?.matches('main *') && isDisplayed(element)).map(locate)
    .filter(({ top }) => top >= 0 && top < innerHeight);
  const aboveCenter = [...document.querySelectorAll('main [id]')].filter(isDisplayed).map(locate)
    .filter(({ top }) => top <= innerHeight / 2).reverse();
  return [...inUse, ...aboveCenter];
}

// An element that moves loses the selection, and in some browsers the focus. Not every
// browser has scroll anchoring, so the style sheet turns that off.
function keepPlace(change) {
  const selection = getSelection();
  const { anchorNode, anchorOffset, focusNode, focusOffset, isCollapsed } = selection;
  const focused = document.activeElement;
  const anchors = listAnchors();
  change();
  if (document.activeElement !== focused) focused?.focus({ preventScroll: true });
  const exists = (node, offset) => node.isConnected && offset <= (node.length ?? node.childNodes.length);
  if (!isCollapsed && exists(anchorNode, anchorOffset) && exists(focusNode, focusOffset) &&
      (selection.anchorNode !== anchorNode || selection.focusNode !== focusNode))
    selection.setBaseAndExtent(anchorNode, anchorOffset, focusNode, focusOffset);
  const anchor = anchors.find(({ element }) => isDisplayed(element));
  const shift = anchor ? anchor.element.getBoundingClientRect().top - anchor.top : 0;
  if (Math.abs(shift) >= 1) scrollBy(0, shift);
}
`;

/** Refreshes the content two seconds after each answer, and says when it is out of date. */
const REFRESH = `
const PAUSE_MS = 2000;
const TIMEOUT_MS = 5000;
const notice = document.getElementById('out-of-date');
let title = document.title;
// Unlike performance.now(), this clock keeps running while the device sleeps.
let updatedAt = Date.now();
let failure = '';

async function fetchPage() {
  const address = new URL(location.href);
  const expanded = [...document.querySelectorAll('#history [open] > summary time')];
  if (expanded.length > 0) address.searchParams.set('expanded', expanded.map(({ dateTime }) => Date.parse(dateTime)));
  const response = await fetch(address, { cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT_MS) });
  return { status: response.status, page: new DOMParser().parseFromString(await response.text(), 'text/html') };
}

function show(page) {
  for (const part of page.querySelectorAll('details')) part.open = document.getElementById(part.id)?.open ?? part.open;
  Idiomorph.morph(document.querySelector('main'), page.querySelector('main'), {
    // A button may be saying "Copied".
    callbacks: { beforeNodeMorphed: (node) => node.nodeName !== 'BUTTON' },
  });
  title = page.title;
}

async function refresh() {
  const requestedAt = Date.now();
  try {
    const { status, page } = await fetchPage();
    // A proxy can answer with a page of its own, such as a login form.
    if (status === 200 && page.querySelector('main > #summary')) {
      keepPlace(() => show(page));
      updatedAt = requestedAt;
      failure = '';
    } else failure = 'The answer was not the status page (HTTP ' + status + ').';
  } catch {
    failure = 'The exporter is not responding.';
  }
}

function formatAge(seconds) {
  if (seconds < 120) return seconds + ' s';
  return seconds < 7200 ? Math.floor(seconds / 60) + ' min' : Math.floor(seconds / 3600) + ' h';
}

// A page also gets old without a failure, in a hidden tab or on a device that sleeps.
function updateNotice() {
  const ageMs = Math.max(0, Date.now() - updatedAt);
  const isOld = failure !== '' || ageMs > PAUSE_MS + 2 * TIMEOUT_MS;
  if (!isOld) document.title = title;
  else document.title = (document.hidden && !failure ? 'Paused · ' : 'Out of date · ') + title;
  if (!isOld && notice.hidden) return;
  keepPlace(() => {
    const [reason, age] = notice.querySelectorAll('span');
    if (reason.textContent !== failure) reason.textContent = failure;
    age.textContent = 'Last updated ' + formatAge(Math.floor(ageMs / 1000)) + ' ago.';
    notice.hidden = !isOld;
  });
}

async function refreshForever() {
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    if (document.hidden) await new Promise((resolve) => document.addEventListener('visibilitychange', resolve, { once: true }));
    await refresh();
    updateNotice();
  }
}

refreshForever();
setInterval(updateNotice, 1000);
document.addEventListener('visibilitychange', updateNotice);
`;

/** Copies a command when its button is pressed. If that fails, the command remains selected. */
const COPY = `
document.addEventListener('click', ({ target: button }) => {
  if (!button.matches('.command button')) return;
  const code = button.parentElement.querySelector('code');
  getSelection().selectAllChildren(code);
  // Over plain HTTP, there is no navigator.clipboard. A copy of the selection could differ in its white space.
  const setText = (event) => {
    event.clipboardData.setData('text/plain', code.textContent);
    event.preventDefault();
  };
  document.addEventListener('copy', setText);
  button.textContent = document.execCommand('copy') ? 'Copied' : 'Failed';
  document.removeEventListener('copy', setText);
  setTimeout(() => { button.textContent = 'Copy'; }, 2000);
});
`;

/** The script of the status page. It is inline, so the page needs no second request. */
export const PAGE_SCRIPT: string = [IDIOMORPH, KEEP_PLACE, REFRESH, COPY].join(';\n');
