/* `npm run soak -- backup-deploys`: several machines use one address (scenes.ts), and a restore follows each scene (verdicts.ts). */
import { parseArgs } from "node:util";
import { withHabits } from "../continuous/habits.ts";
import { runSeeds } from "../continuous/run-seeds.ts";
import type { Machine } from "./machine.ts";
import { Store } from "./memory-files.ts";
import { type Scene, SCENES } from "./scenes.ts";
import { Site } from "./site.ts";
import { checkLeftOut, checkRestore, mustOwn, mustRecover } from "./verdicts.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "1" },
    count: { type: "string", default: "200" },
    checkout: { type: "string" },
    scene: { type: "string" },
    habits: { type: "string" },
  },
});

const [first, ...others] = SCENES.filter(([name]) => name.includes(values.scene ?? ""));
if (first === undefined) throw new Error(`no scene has "${values.scene}" in its name`);
const openings = [first, ...others] as const;

await runSeeds(values, async (options) => {
  const store = new Store();
  if (values.habits === undefined) await playSeed(new Site(options, store));
  else await withHabits(values.habits, store.files, (bucket) => playSeed(new Site(options, store, bucket)));
});

async function playSeed(site: Site): Promise<void> {
  const { options } = site;
  options.note(JSON.stringify(site.backup));
  let owner = site.newMachine();
  owner.facts = new Map();
  await owner.start();
  await mustOwn(owner);
  // Consecutive seeds meet all scenes.
  for (const scene of [openings[options.seed % openings.length] ?? openings[0], site.dice.pick(SCENES)])
    owner = await play(site, scene, owner);
  await owner.stop();
  await (await site.started()).stop();
}

async function play(site: Site, [name, scene]: Scene, former: Machine): Promise<Machine> {
  site.options.count(name);
  const { owner, loser } = await scene(site, former);
  if (site.hasWrongClocks) {
    site.options.count("jumps of a running clock");
    owner.skewMs = site.anySkewMs();
    await owner.setClocks(0);
  }
  await mustOwn(owner);
  await site.landLate();
  const restored = await checkRestore(site);
  if (loser !== undefined) await checkLeftOut(site, restored, loser);
  if (site.disturbed.delete(owner)) await mustRecover(site, owner);
  if (!(await owner.isHealthy())) throw new Error(`${owner.name} owns the address, but is unhealthy`);
  return owner;
}
