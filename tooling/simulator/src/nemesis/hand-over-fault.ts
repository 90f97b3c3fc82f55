/* A hand-over of the server's role, and what may strike the named voter meanwhile. */
import type { Fault } from "../plan/draw-faults.ts";
import type { Host } from "../scenario/fleet.ts";
import type { FaultHandler, Field } from "./field.ts";

/** A trouble strikes within so long: before the resignation, in the election, or in the new reign. */
const TROUBLE_WITHIN_MS = 300;

/** A member keeps its deputy for so long beyond the fault, so that other faults meet the pair. */
const DEPUTY_MS = 1500;

type Trouble = (
  field: Field,
  hosts: { readonly server: Host; readonly successor: Host },
  fault: Fault,
) => void;

const TROUBLES: readonly Trouble[] = [
  () => {},
  (field, { successor }, { lastsMs }) => field.hold(successor, lastsMs / 4),
  (field, { successor }, { lastsMs }) => field.pause(successor, lastsMs),
  (field, { successor }, fault) => field.crash(successor, fault),
  // A process with its thread.
  (field, { server, successor }, { lastsMs }) => {
    field.pause(server, lastsMs);
    field.pause(successor, lastsMs);
  },
  // The principal runs on, and reads from its cache.
  (field, { server, successor }, { lastsMs }) => {
    field.isolate(server, lastsMs);
    field.pause(successor, lastsMs);
  },
];

/** Makes the server name another voter. */
export const handOver: FaultHandler = async (field, { victim, fault, random }) => {
  const server = await field.server(victim);
  const voters = field.fleet.hosts.filter(
    (host) => host !== server && host.isVoter && host.member !== undefined,
  );
  const successor = voters[fault.choice % voters.length];
  const rid = successor?.process?.rid;
  if (successor === undefined || rid === undefined) return;
  const deputyMs = random.chance(0.75) ? fault.lastsMs + DEPUTY_MS : undefined;
  const trouble = TROUBLES[random.u32() % TROUBLES.length];
  field.later(TROUBLE_WITHIN_MS * random.unit() ** 2, () => trouble?.(field, { server, successor }, fault));
  await field.fleet.call(server, (member) => member.handOver?.(rid, deputyMs));
};
