export const style = `
:root { color-scheme: light dark; --page: #fbfbf9; --card: #fff; --ink: #1c1d1f; --soft: #5f646b; --line: #e3e4e1;
  --good: #1a7f4b; --bad: #c4321f; --warning: #8a5a00; --good-soft: #e7f4ec; --bad-soft: #fcebe8; --warning-soft: #fdf3dc }
@media (prefers-color-scheme: dark) {
  :root { --page: #131416; --card: #1b1d20; --ink: #eceded; --soft: #9aa0a8; --line: #2d3035;
    --good: #4cc38a; --bad: #ff7a66; --warning: #e3b341; --good-soft: #16291f; --bad-soft: #331a17; --warning-soft: #2e2614 }
}
* { box-sizing: border-box; margin: 0 }
body { background: var(--page); color: var(--ink); font: .9375rem/1.5 system-ui, sans-serif; overflow-wrap: break-word; padding: 24px 16px }
main { max-width: 780px; margin: auto }
header { color: var(--soft) }
header b { color: var(--ink); font-size: 1.2em; margin-right: 8px }
header em { color: var(--warning); font-style: normal; margin-left: 8px }
#verdict { margin: 14px 0 4px; padding: 16px 20px; border-radius: 12px }
#verdict.good { background: var(--good-soft) }
#verdict.warning { background: var(--warning-soft) }
#verdict.bad { background: var(--bad-soft) }
h1 { font-size: 2em; line-height: 1.2; letter-spacing: -.01em }
h2 { color: var(--soft); font-size: 1em; font-weight: 600 }
.good h1 { color: var(--good) }
.bad h1, .bad { color: var(--bad) }
.warning h1, span.warning { color: var(--warning) }
#verdict :is(p, li) { color: var(--ink); margin-top: 6px }
#verdict :is(p, ul):empty { display: none }
code { background: var(--card); border-radius: 6px; display: inline-block; font: .87em ui-monospace, monospace; padding: 2px 6px; user-select: all }
small { color: var(--soft); display: block; font-size: .87em }
svg { display: block; height: auto; margin: 6px 0; width: 100% }
line { opacity: .35; stroke: var(--good); stroke-width: 2 }
line.unknown { opacity: 1; stroke: var(--soft); stroke-dasharray: 2 6 }
line.degraded { opacity: 1; stroke: var(--warning); stroke-width: 3 }
line.down { opacity: 1; stroke: var(--bad); stroke-dasharray: 5 6; stroke-width: 3 }
.cross, .node path { fill: none; stroke-linecap: round; stroke-linejoin: round; stroke-width: 3 }
.cross { stroke: var(--bad) }
text { fill: var(--ink); font-size: 14px; paint-order: stroke; stroke: var(--page); stroke-linejoin: round; stroke-width: 6px; text-anchor: middle }
.node circle { fill: var(--card); stroke-width: 3 }
.good :is(circle, path) { stroke: var(--good) }
:is(.bad, .absent) :is(circle, path) { stroke: var(--bad) }
.unknown :is(circle, path) { stroke: var(--soft) }
.vital :is(circle, path) { stroke: var(--warning) }
.node text { dominant-baseline: hanging }
.note { fill: var(--soft); font-size: 12px }
.self circle { stroke-width: 5 }
.self.good circle { fill: var(--good-soft) }
.self.bad circle { fill: var(--bad-soft) }
.self.vital circle { fill: var(--warning-soft) }
.self :is(text:not(.note), b) { font-weight: 700 }
.nodes { display: grid; gap: 10px 16px; grid-template-columns: repeat(auto-fill, minmax(9em, 1fr)); margin: 16px 2px }
.nodes li { display: flex; gap: 8px; line-height: 1.3 }
.nodes svg { flex: none; height: 26px; margin: -3px 0 0; width: 26px }
.nodes b { font-weight: 400 }
section { background: var(--card); border: 1px solid var(--line); border-radius: 12px; margin-top: 12px; padding: 12px 20px }
dl { display: grid; gap: 6px 16px; grid-template-columns: fit-content(40%) 1fr }
dt { color: var(--soft); font-weight: 600 }
ol, ul { list-style: none; padding: 0 }
section li { border-top: 1px solid var(--line); display: grid; gap: 0 16px; grid-template-columns: minmax(0, 6.5em) minmax(55%, 1fr); padding: 5px 0 }
section li:first-child { border: 0 }
#services li { grid-template-columns: minmax(0, 3fr) minmax(0, 4fr) minmax(0, 8fr) }
#services code { background: var(--page); margin-top: 2px }
#services :is(.bad, .warning) { font-weight: 600 }
#services :is(.good, .off) { color: var(--soft) }
#changes summary, #changes p { border-top: 1px solid var(--line); color: var(--ink); padding: 5px 0 }
#changes .bad, #changes .warning { font-weight: 600 }
#changes small { display: inline; margin-left: 6px }
#changes ol { margin: 0 0 8px 14px }
#changes li { border: 0; padding: 1px 0 }
details ul { display: grid; gap: 4px 16px; grid-template-columns: repeat(auto-fill, minmax(11em, 1fr)) }
#services details li { border: 0; display: block; padding: 0 }
details :is(div, small) { display: inline }
details :is(.good, .fate small, code) { display: none }
summary { color: var(--soft); cursor: pointer; padding: 5px 0 }
li time { color: var(--soft) }
footer { margin: 16px 2px }
@media (max-width: 600px) {
  text { font-size: 24px }
  .note { font-size: 20px }
  #services li { grid-template-columns: minmax(0, 1fr) minmax(0, 1fr) }
  #services li :last-child { grid-column: 1 / 3 }
}
footer a { color: var(--soft); margin-right: 12px }
`;

/** Fetches the page every two seconds and replaces what changed. */
export const script = `
setInterval(async () => {
  if (document.hidden) return;
  const now = document.querySelector('main').children;
  try {
    const response = await fetch(location.href, { signal: AbortSignal.timeout(5000) });
    if (!response.ok) throw new Error(response.statusText);
    const next = new DOMParser().parseFromString(await response.text(), 'text/html');
    document.title = next.title;
    for (const part of next.querySelectorAll('details')) part.open = document.getElementById(part.id)?.open ?? part.open;
    [...next.querySelector('main').children].forEach((part, i) => {
      if (part.outerHTML === now[i].outerHTML) return;
      const focused = now[i].querySelector('summary:focus');
      now[i].replaceWith(part);
      if (focused) part.querySelector('summary')?.focus();
    });
  } catch {
    document.title = 'The exporter does not answer';
    const text = '<h1>' + document.title + '</h1><p>What you see below is old.</p>';
    if (now[1].innerHTML !== text) now[1].innerHTML = text;
    now[1].className = 'bad';
  }
}, 2000);
`;
