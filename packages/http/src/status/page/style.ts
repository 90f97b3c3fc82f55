/** The style sheet of the status page. No fact is shown by colour alone. */
export const STYLE: string = `
:root {
  color-scheme: light dark;
  --page: #f3f5f8; --card: #fff; --line: #dce1e8; --track: #e7ebf0; --text: #18212d; --soft: #566273;
  --blue: #2560d4; --green: #0c8a6a; --orange: #c96a0a; --violet: #8353d6;
  --cyan: #2196b8; --pink: #c9489b; --red: #d13438; --grey: #808c9c;
  --good: #0a6148; --good-back: #ddf4ea; --warning: #764400; --warning-back: #fdefd0; --bad: #9c1c22; --bad-back: #fde3e3;
}
@media (prefers-color-scheme: dark) {
  :root {
    --page: #0f141b; --card: #181f29; --line: #2c3644; --track: #29323f; --text: #e6ebf2; --soft: #9ba8b9;
    --blue: #6ea3ff; --green: #3cc9a0; --orange: #f2a444; --violet: #b394f5;
    --cyan: #5ccbe8; --pink: #ee85c8; --red: #ff7b7f; --grey: #7b8899;
    --good: #86e3c2; --good-back: #12342b; --warning: #f8cf85; --warning-back: #3b2c10; --bad: #ffb3b5; --bad-back: #471b1e;
  }
}

* { box-sizing: border-box; margin: 0; min-width: 0; }
html { scroll-padding-top: 6rem; }
body {
  max-width: 84rem; margin: auto; padding: 1.25rem clamp(.75rem, 2vw, 1.5rem); background: var(--page); color: var(--text);
  font: .875rem/1.45 system-ui, sans-serif; font-variant-numeric: tabular-nums; overflow-wrap: anywhere;
}
h1 { font-size: 1.5rem; line-height: 1.3; }
h1 span { color: var(--soft); font-weight: 400; }
h2 { font-size: 1rem; }
h3 { font-size: inherit; }
h1, h2, h3, b { font-weight: 600; }
ul, ol { padding: 0; list-style: none; }
small, dt, .note, .keys { color: var(--soft); font-size: .78rem; }
code { font-family: ui-monospace, monospace; }
mark { border-radius: .2rem; background: var(--warning-back); color: var(--warning); }
time { white-space: nowrap; }
a, summary { color: var(--blue); }
summary { margin-top: .5rem; padding: .25rem 0; cursor: pointer; }
button {
  flex: none; min-width: 5.75rem; padding: .5rem .75rem; border: 1px solid var(--grey); border-radius: .5rem;
  background: var(--card); color: inherit; font: inherit; cursor: pointer;
}
.find, .find label { display: flex; flex-flow: row wrap; align-items: center; gap: .5rem; }
.find input {
  padding: .5rem .75rem; border: 1px solid var(--grey); border-radius: .5rem; background: var(--card); color: inherit; font: inherit;
}
:focus-visible { outline: 2px solid var(--blue); outline-offset: 2px; }

header { display: flex; justify-content: space-between; align-items: start; gap: 1rem; }
#state { margin-bottom: .5rem; padding: .6rem 1rem; border-left: 4px solid; border-radius: .4rem; }
#state.bad, #state.paused { position: sticky; top: .25rem; z-index: 1; }
#state.bad + main { filter: grayscale(1); }
.good { background: var(--good-back); color: var(--good); }
.warning { background: var(--warning-back); color: var(--warning); }
.bad { background: var(--bad-back); color: var(--bad); }
.paused { background: var(--track); }

main { display: flex; flex-wrap: wrap; gap: .75rem; }
main > * { flex: 1 1 100%; min-width: 0; }
nav { display: flex; flex-wrap: wrap; gap: 0 1.25rem; }
nav a { padding: .2rem 0; }
nav a:not(:hover) { text-decoration: none; }
section, .summary > div { padding: .9rem 1rem; border: 1px solid var(--line); border-radius: .65rem; background: var(--card); }
.summary { display: grid; grid-template-columns: 1fr 1fr; gap: .75rem; }
.summary > :first-child { grid-column: span 2; }
.summary b { display: block; }
.calls { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(19rem, 100%), 1fr)); gap: 1.5rem 1.75rem; }
@media (min-width: 56rem) {
  .jobs li { grid-template-columns: 1fr 2fr; }
  .half { flex-basis: 40%; }
  .third { flex-basis: 30%; }
  .summary { grid-template-columns: repeat(5, 1fr); }
  .summary > :first-child { grid-column: auto; }
}

.note { margin-bottom: .75rem; }
.large { font-size: 1.3rem; }
.empty { padding: 1rem 0; color: var(--soft); }
.pair { display: flex; justify-content: space-between; align-items: baseline; gap: .75rem; }
.pair > :last-child { flex: none; }
.rows, .legend { display: grid; gap: .6rem; }
.legend { gap: .3rem; }
.badge { padding: .1rem .55rem; border-radius: .7rem; font-size: .78rem; }
/* Locks come and go, which must not move the rest of the page. */
#locks { min-height: 17.5rem; }
.queue { display: flex; flex-wrap: wrap; gap: .3rem; margin-top: .2rem; }
.members { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(17rem, 100%), 1fr)); gap: .75rem; }
.members li { display: grid; align-content: start; gap: .15rem; padding: .7rem .8rem; border: 1px solid var(--line); border-radius: .5rem; }
.members .serving { border-color: var(--blue); box-shadow: 0 0 0 1px var(--blue); }
.serving small b { color: var(--blue); }
.jobs li, .more { margin-top: .6rem; padding-top: .6rem; border-top: 1px solid var(--line); }
[rel=next] { margin-left: auto; }
.jobs li { display: grid; gap: .2rem 1.5rem; }
.jobs dl { display: grid; grid-template-columns: 4.25rem 1fr; gap: .15rem .5rem; align-content: start; align-items: baseline; }
.jobs code { white-space: pre-wrap; }
.jobs summary { margin: 0; }

.blue { --ink: var(--blue); } .green { --ink: var(--green); } .orange { --ink: var(--orange); }
.violet { --ink: var(--violet); } .cyan { --ink: var(--cyan); } .pink { --ink: var(--pink); }
.red { --ink: var(--red); } .grey { --ink: var(--grey); } .track { --ink: var(--track); }
.faint { --ink: color-mix(in srgb, var(--grey) 40%, var(--track)); }
.bar { display: block; width: 100%; height: .4rem; margin: .15rem 0; border-radius: .25rem; background: var(--track); }
.bar rect { fill: var(--ink); }
.thick .bar { height: 1.5rem; margin-bottom: .8rem; }
.swatch::before, .key::before { content: ""; display: inline-block; margin-right: .45rem; forced-color-adjust: none; }
.swatch::before { width: .7rem; height: .7rem; border-radius: .2rem; background: var(--ink); }

.chart { display: grid; grid-template-columns: 1fr 3rem; gap: .4rem; margin-top: .3rem; }
.chart svg { width: 100%; height: 3rem; border-top: 1px dotted var(--line); border-bottom: 1px solid var(--line); overflow: visible; }
.scale { display: grid; align-content: space-between; color: var(--soft); font-size: .7rem; line-height: 1; white-space: nowrap; }
path { fill: none; stroke: var(--ink); stroke-width: 1.5; stroke-linejoin: round; vector-effect: non-scaling-stroke; }
.area { --ink: var(--blue); }
.shade { fill: var(--blue); opacity: .14; }
.solid { --ink: var(--green); }
.dashed { --ink: var(--orange); stroke-dasharray: 4 2; }
.change { --ink: var(--grey); stroke-width: 1; }
.keys { display: flex; flex-wrap: wrap; gap: 0 .9rem; margin-top: .6rem; }
.keys b { color: var(--text); }
.key::before { width: .9rem; border-top: 2px solid var(--ink); vertical-align: middle; }
.key.dashed::before { border-top-style: dashed; }
.failures { color: var(--bad); }
`;
