/* Tells people which members of another release keep an opening out, and what to do about them. */
import { withoutSecrets } from "@holdfast/environment/internal";
import { REFUSAL } from "@holdfast/net-reliable";
import {
  fenceRemedy,
  otherBuild,
  RELEASE,
  SessionRefusedError,
  type Suspect,
} from "@holdfast/volume/internal";

/** The members of another release whose end is not known. */
export interface RemainingMembers {
  readonly release: string;
  readonly running: readonly Suspect[];
  /** They may be dead, paused or cut off. */
  readonly silent: readonly Suspect[];
}

/** The most processes that a message names. */
const NAMED_MAX = 8;

/** Not a subclass, because programs know a refusal by the name of its class. */
const foreseen: WeakSet<SessionRefusedError> = new WeakSet();

/** The refusal that a server of those members would give, whether or not one answers now. */
export function foreseenRefusal(url: string, remaining: RemainingMembers): SessionRefusedError {
  const message = `Holdfast ${RELEASE} cannot open ${withoutSecrets(url)} yet, and needs ${awaitedText(url, remaining)}`;
  const refusal = new SessionRefusedError(REFUSAL.WRONG_FORMAT, remaining.release, message);
  foreseen.add(refusal);
  return refusal;
}

/** False for a refusal that a server has sent. */
export function isForeseen(refusal: SessionRefusedError): boolean {
  return foreseen.has(refusal);
}

/** Has the command only if all members are silent, because this release cannot fence beside a running one. */
export function awaitedText(url: string, { release, running, silent }: RemainingMembers): string {
  const names = namesOf([...running, ...silent]);
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  const remedy = running.length === 0 ? `. None of them answers: ${fenceRemedy(withoutSecrets(url))}` : "";
  return `the members of ${otherBuild(release)} to end: ${names.slice(0, NAMED_MAX).join(", ")}${more}${remedy}`;
}

/** One name for each process. The server's process has a second member in its thread. */
export function namesOf(members: readonly Suspect[]): readonly string[] {
  return [...new Set(members.map(nameOf))];
}

function nameOf({ name, process }: Suspect): string {
  const place = `process ${process.pid} on ${process.hostName}`;
  return name === `${process.hostName}/${process.pid}` ? place : `${JSON.stringify(name)} (${place})`;
}
