/* Several processes share a disk. One flushes, and the sender is killed, closed or paused at some point of that round. */
import { unlessError } from "@holdfast/environment/internal";
import { until } from "../../../until.ts";
import type { Actor } from "../continuous/actor.ts";
import { type Machine, UNAVAILABLE } from "./machine.ts";
import type { Site } from "./site.ts";
import { checkRestore } from "./verdicts.ts";

/** A round that lists the bucket and claims it has about this many requests. */
const REQUESTS_COUNT = 20;

/** `before` runs once all processes have started. */
export async function interruptSender(
  site: Site,
  machine: Machine,
  before: () => Promise<void>,
): Promise<void> {
  const { dice, options } = site;
  const fate = dice.pick(["killed", "closed", "paused"] as const);
  const isServer = dice.oneIn(3);
  if (!isServer) await machine.stop().then(() => machine.join("no sender"));
  const sender = isServer ? machine.actor : await machine.join("sender");
  // Without a further sender, a flush would wait for the paused one.
  if (isServer || fate === "paused" || dice.oneIn(2)) await machine.join("sender");
  if (isServer) machine.processes.reverse();
  if (dice.oneIn(2)) await machine.work();
  await before();

  let struck: Promise<void> | undefined;
  // Only the flush may fail, so the fault waits for it.
  let isFlushing = false;
  arm(
    site,
    machine,
    () => isFlushing,
    () => {
      options.count(`senders ${fate}`);
      return (struck = strike(sender, fate));
    },
  );
  await until("the fault meets the sender", async () => {
    await machine.write();
    isFlushing = true;
    await unlessError(machine.flush(), UNAVAILABLE);
    isFlushing = false;
    return struck !== undefined;
  });
  await struck;
  if (fate !== "paused") machine.drop(sender);
  await checkRestore(site);
  if (fate === "paused") {
    sender.signal("SIGCONT");
    await machine.work();
  }
}

async function strike(sender: Actor, fate: "killed" | "closed" | "paused"): Promise<void> {
  if (fate === "paused") sender.signal("SIGSTOP");
  else await (fate === "killed" ? sender.kill() : sender.call("close"));
}

/** Runs `fault` before or after one of the machine's next requests, or before its sender's answer. */
function arm(
  { bucket, dice, options }: Site,
  { name }: Machine,
  isArmed: () => boolean,
  fault: () => Promise<void>,
): void {
  const [isAfter, pattern] = [dice.oneIn(2), new RegExp(`^${name} (?!\\w+ talks/)`)];
  const strikeOnce = (): Promise<void> => {
    [bucket.trap, bucket.onAnswer] = [undefined, undefined];
    return fault();
  };
  const skip = (count: number): void => {
    bucket.trap = {
      pattern,
      async fault(execute) {
        if (count > 0 || !isArmed()) skip(count - 1);
        else if (isAfter) return await execute().finally(strikeOnce);
        else await strikeOnce();
        return await execute();
      },
    };
  };
  if (dice.oneIn(2)) return skip(dice.below(REQUESTS_COUNT));
  bucket.onAnswer = async (caller) => {
    if (caller !== name || !isArmed()) return;
    options.count("faults between a save and its answer");
    await strikeOnce();
  };
}
