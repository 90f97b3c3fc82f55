import { STYLE } from "@holdfast/http";

/** The style sheet of the status page, with rules for searches and values. */
export const BROWSE_STYLE: string = `${STYLE}
body { max-width: none; }
code, kbd, input { font: .8125rem/1.55 ui-monospace, monospace; }
code { white-space: pre-wrap; unicode-bidi: isolate; }
kbd { padding: 0 .3rem; border-radius: .25rem; background: var(--page); font-size: inherit; white-space: nowrap; }
pre { padding: .75rem; border: 1px solid var(--line); border-radius: .5rem; }
h2 small, a small { font-weight: 400; }
h3 code { font-size: 1rem; font-weight: 600; }
.string { color: var(--good); }
.scalar { color: var(--violet); }
.dump { display: block; overflow-x: auto; white-space: pre; }
button { margin-left: auto; }
.badge { display: inline-block; }
.reading { margin-bottom: .4rem; padding-left: .6rem; border-left: 3px solid var(--blue); }

#sources { display: grid; align-content: start; gap: .2rem; }
#sources div { display: flex; flex-wrap: wrap; align-items: baseline; }
#sources h2 { width: 6.5rem; color: var(--soft); font-size: .78rem; }
#sources a { padding: .25rem .6rem; border-radius: .4rem; color: inherit; }
#sources [aria-current=true] { background: var(--blue); color: var(--card); font-weight: 600; }
#indexes { margin-top: .3rem; border-bottom: 1px solid var(--line); }
#indexes a { padding: .4rem 0; }
#indexes [aria-current=true] { border-bottom: 2px solid var(--blue); color: inherit; font-weight: 600; }

form { display: flex; flex-wrap: wrap; align-items: end; gap: .5rem .75rem; margin: .6rem 0; }
label { display: grid; flex: 1 1 100%; gap: .15rem; }
.check { display: flex; flex: none; align-items: center; gap: .4rem; padding: .55rem 0; }
[type=search] { padding: .5rem .6rem; border: 1px solid var(--grey); border-radius: .5rem; background: var(--card); color: inherit; }

#rows { margin: .9rem 0 -.6rem; }
#rows li { display: grid; align-items: baseline; gap: 0 1.25rem; padding: .4rem 0; border-top: 1px solid var(--line); }
#rows a { min-height: 1.5rem; }
#rows a:not(:hover) { text-decoration: none; }
#records { margin: .5rem 0 -.6rem; overflow-x: auto; }
table { min-width: 100%; border-spacing: 0; }
th, td { padding: .35rem 1rem .35rem 0; text-align: left; vertical-align: baseline; white-space: nowrap; }
thead th { font-weight: 600; }
th em { color: var(--soft); font-weight: 400; }
tbody tr > * { border-top: 1px solid var(--line); font-weight: 400; }
td code { white-space: pre; }
.match { display: block; width: max-content; max-width: 45vw; white-space: pre-wrap; }
.match b { background: var(--good-back); color: var(--good); }
tr > :first-child { position: sticky; left: 0; width: 0; background: var(--card); }
tbody a { display: block; width: max-content; min-width: 1.5rem; max-width: min(20rem, 35vw); min-height: 1.5rem; }
tbody a:not(:hover) { text-decoration: none; }
#work { margin: .5rem 0; }
#jobs { display: grid; gap: .75rem; }

/* The counts arrive last, and are shown below the heading. */
main > section { display: flex; flex-direction: column; }
main > section > h2 { order: -2; }
#counts { order: -1; margin: 0; }
#counts:not(:has(span))::after { content: "counting…"; }
@media (min-width: 56rem) {
  main { display: grid; grid-template-columns: 12rem 1fr; align-items: start; gap: 1.25rem; }
  label { flex-basis: 11rem; max-width: 24rem; }
  form button { margin-left: 0; }
  #sources { gap: 1rem; }
  #sources div { display: grid; gap: .1rem; }
  #rows { display: grid; grid-template-columns: fit-content(32%) 1fr auto; column-gap: 1.25rem; }
  #rows li { grid-column: 1 / -1; grid-template-columns: subgrid; }
  #rows small { grid-column: 3; text-align: right; }
  #rows code + small { max-width: 10.5rem; }
  #rows a:has(+ small) { grid-column: span 2; }
}
`;
