/* `npm run soak -- backup-deploys`: several machines use one address (scenes.ts), and a restore follows each scene (verdicts.ts). */
import { parseArgs } from "node:util";
import { runSeeds } from "../continuous/run-seeds.ts";
import type { Machine } from "./machine.ts";
import { type Scene, SCENES } from "./scenes.ts";
import { Site } from "./site.ts";
import { checkLeftOut, checkRestore, mustOwn } from "./verdicts.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "1" },
    count: { type: "string", default: "200" },
    checkout: { type: "string" },
  },
});

await runSeeds(values, async (options) => {
  const site = new Site(options);
  options.note(JSON.stringify(site.backup));
  let owner = site.newMachine();
  owner.facts = new Map();
  await owner.start();
  await mustOwn(owner);
  // Consecutive seeds meet all scenes.
  for (const scene of [SCENES[options.seed % SCENES.length] ?? SCENES[0], site.dice.pick(SCENES)])
    owner = await play(site, scene, owner);
  await owner.stop();
});

async function play(site: Site, [name, scene]: Scene, former: Machine): Promise<Machine> {
  site.options.count(name);
  const { owner, loser, mustRefuse = false } = await scene(site, former);
  if (site.hasWrongClocks) {
    site.options.count("jumps of a running clock");
    owner.skewMs = site.anySkewMs();
    await owner.setClocks(0);
  }
  await mustOwn(owner);
  await site.landLate();
  const verdict = await checkRestore(site);
  if (loser !== undefined) await checkLeftOut(site, verdict, loser);
  site.mayHaveRival = false;
  if (verdict.restored === undefined) {
    await owner.takeOver();
    await mustOwn(owner);
    site.hasCopy = false;
    await checkRestore(site);
  } else if (mustRefuse)
    throw new Error("the restore has chosen between two databases that were both in use");
  if (!(await owner.isHealthy())) throw new Error(`${owner.name} owns the address, but is unhealthy`);
  return owner;
}
