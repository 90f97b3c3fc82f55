/* Judges whether all hosts see each other's writes immediately. */
import { Step } from "./card.ts";
import { namesOf, ok, problem, unknown, type Verdict, withoutOthers } from "./finding.ts";
import type { MeetingOptions, Observations } from "./meeting.ts";
import type { Absence, Peer } from "./peer.ts";

/** The fewest exchanges that allow a verdict. */
const EXCHANGES_MIN = 10;

const CACHE_REMEDY =
  "do not open the volume from several hosts: that would destroy it. Give all hosts the same disk without a cache in between, such as one NBD server for all, or cache=none in QEMU";

/** The peers on other hosts that stayed to the end. */
export function otherHosts(
  { peers }: Observations,
  { place }: Pick<MeetingOptions, "place">,
): readonly Peer[] {
  return peers.filter(({ card, absence }) => absence === undefined && card.host !== place.host);
}

/** @param options.isDirect - False if requests pass this host's page cache. */
export function sharingVerdicts(
  observations: Observations,
  options: MeetingOptions & { readonly isDirect: boolean },
): readonly Verdict[] {
  const { place, hostsCount } = options;
  const others = otherHosts(observations, options);
  const problems = hostsCount === 1 ? [] : problemsOf(observations, options);
  if (problems.length > 0) return problems;
  const examined = new Set([place.host, ...others.map(({ card }) => card.host)]);
  const extra = [...observations.peers, ...observations.outsiders].filter(
    ({ card }) => !examined.has(card.host),
  );
  if (extra.length > 0)
    return [
      unknown(
        `not examined with ${namesOf(extra)}, where doctor ran too: --hosts ${hostsCount} is too small`,
        `if that was another examination, wait a minute; otherwise ${repeatText(observations, options)}`,
      ),
    ];
  if (hostsCount === 1) return [withoutOthers(1)];
  const brief = others.filter(({ exchangesCount }) => exchangesCount < EXCHANGES_MIN);
  if (brief.length > 0)
    return [unknown(`too few writes were exchanged with ${namesOf(brief)}`, "make the disk faster first")];
  const surplus = examined.size > hostsCount ? `; that is ${examined.size} hosts, not ${hostsCount}` : "";
  return [ok(`this host and ${namesOf(others)} see each other's writes at once${surplus}`)];
}

function problemsOf(
  observations: Observations,
  options: MeetingOptions & { readonly isDirect: boolean },
): readonly Verdict[] {
  const others = otherHosts(observations, options);
  const stale = observations.peers.filter(({ isStale }) => isStale);
  // A doctor that was ended and started again is not missing.
  const isReplaced = ({ card }: Peer): boolean => others.some((other) => other.card.host === card.host);
  const absent = (kind: Absence): readonly Peer[] =>
    observations.peers.filter((peer) => peer.absence === kind && !isReplaced(peer));
  const [blind, silent] = [absent("blind"), absent("silent")];
  const problems: Verdict[] = [];
  if (!options.isDirect)
    problems.push(problem("this file system cannot be read past the page cache", CACHE_REMEDY));
  if (stale.length > 0)
    problems.push(problem(`writes between this host and ${namesOf(stale)} are seen late`, CACHE_REMEDY));
  if (blind.length > 0)
    problems.push(problem(`the writes of this host are not seen on ${namesOf(blind)}`, CACHE_REMEDY));
  if (silent.length > 0)
    problems.push(
      problem(
        `the writes of ${namesOf(silent)} stopped appearing here`,
        `if doctor was ended there, ${repeatText(observations, options)}. Otherwise ${CACHE_REMEDY}`,
      ),
    );
  const seenCount = 1 + new Set([...others, ...blind, ...silent].map(({ card }) => card.host)).size;
  if (seenCount < options.hostsCount) problems.push(missingHosts(seenCount, observations, options));
  return problems;
}

/** The verdict when too few hosts took part. Seen through the disk, a host behind a cache looks like one that never ran doctor. */
function missingHosts(seenCount: number, observations: Observations, options: MeetingOptions): Verdict {
  const { peers, outsiders } = observations;
  const seen = `only ${seenCount} of ${options.hostsCount} hosts took part`;
  const repeat = repeatText(observations, options);
  const apart = [
    ...peers.filter(({ absence }) => absence === "apart"),
    ...outsiders.filter(({ isRunning }) => isRunning),
  ];
  if (apart.length > 0) return problem(`${seen}: ${namesOf(apart)} went on without this one`, repeat);
  if (peers.some(({ card }) => card.host === options.place.host))
    return problem(
      `${seen}: another doctor ran under this kernel, which counts as the same host`,
      "run doctor on separate machines, or give --hosts 1",
    );
  return problem(
    `${seen}: ${traceOfMissing(observations, options)}. If doctor ran there at the same time, the hosts have separate caches or different disks`,
    `if it did not run there, ${repeat}. If it ran, ${CACHE_REMEDY}`,
  );
}

function traceOfMissing({ peers, outsiders }: Observations, { place, waitMs }: MeetingOptions): string {
  const seen = new Set([place.host, ...peers.map(({ card }) => card.host)]);
  const missing = outsiders.filter(({ card }) => !seen.has(card.host));
  const frozen = missing.filter(({ card }) => card.step !== Step.finished);
  if (frozen.length > 0) return `one write of ${namesOf(frozen)} appeared here, and no later one`;
  if (missing.length > 0) return `${namesOf(missing)} had finished earlier, and no later write appeared here`;
  const beside = peers.length === 0 ? "the others" : `hosts other than ${namesOf(peers)}`;
  return `no writes of ${beside} appeared here in ${waitMs / 1000} s`;
}

/** The advice to run doctor again. It raises `--hosts` if cards of more hosts were seen. */
function repeatText({ peers, outsiders }: Observations, { place, hostsCount }: MeetingOptions): string {
  const known = new Set([place.host, ...[...peers, ...outsiders].map(({ card }) => card.host)]);
  return `start doctor on all hosts together, each with --hosts ${Math.max(hostsCount, known.size)}`;
}
