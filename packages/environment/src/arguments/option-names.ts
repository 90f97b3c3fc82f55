/*
 * Judges the name of an option that a call does not have.
 *
 * Names are compared by their words, so `dryRun`, `isDryRun` and `dry_run` are one name.
 */

/** Shorter option names are too similar to each other to guess a misspelling. */
const GUESSED_LENGTH_MIN = 4;

/** Other stores' names, each with the option that does the same here. */
const SYNONYMS: readonly (readonly [RegExp, string])[] = [
  [/^(gt|startafter|cursor)$/, "after"],
  [/^(lt|endbefore)$/, "before"],
  [/^(gte?|start|startkey|begin|min)$/, "from"],
  [/^(lte?|end|endkey|max)$/, "to"],
  [/^(count|size|length|take|top|page)$/, "limit"],
  [/^(count|size|length)$/, "end"],
  [/^(asc|ascending|desc|descending|backwards?|direction|order|orderby|sort|sortby)$/, "reverse"],
  [/^expires?at/, "expiresAtMs"],
  [/^(expir.*|ttl|ttlms|ex|px|maxage|maxagems|lifetime|lifetimems)$/, "expiresMs"],
  [/^ephem/, "ephemeral"],
  [/^(shared?|exclusive|read|reader|write|writer|readonly|type|kind)$/, "mode"],
  [/^(nx|ifnotexists|ifmissing|exclusive)$/, "ifAbsent"],
  [/^(ifmatch|etag|version|expectedversion)$/, "ifVersion"],
  [/^(abort|abortsignal|cancel|controller|abortcontroller|cancel(lation)?token)$/, "signal"],
];

/** Words that state a bound, a condition or a mode wherever they stand in a name. */
const DECISIVE_WORDS: ReadonlySet<string> = wordSet(`
  after before below above between bound bounds cursor deadline exclusive inclusive limit max maximum min minimum offset prefix prefixes range
  since suffix than through till timeout until
  absent condition conditional exist exists existing except exclude expect expected filter if match matches matching missing only pattern
  predicate regex regexp unless when where
  dry dryrun ephemeral expire expires expiry expiration force forced mode overwrite readonly recursive recursively reverse reversed ttl
`);

/** Words that do so at the start of a name. Elsewhere they are mostly harmless, as in `appVersion`. */
const DECISIVE_FIRST_WORDS: ReadonlySet<string> = wordSet(`
  begin end ending ends from lower newer older skip start starting starts stop to under upper within
  allow compare fail ignore include must no non preserve prev previous replace require wait
`);

/** Whole names that do so. As a first word they are mostly harmless, as in `pageSize` or `writeBufferSize`. */
const DECISIVE_NAMES: ReadonlySet<string> = wordSet(`
  asof at depth endkey first firstkey glob gt gte keys last lastkey latest lt lte newest oldest position startkey upto
  cas check checks etag fence fencingtoken generation guid nx rev revision token unique verify version versionstamp xx
  append atomic blocking cascade confirm consistency consistent create deep delete deleted ex exact exat flag flags immediate insert isolation
  keep keeplifetime keepttl lease lock merge nonblocking noop nowait once parents permanent persist pretend preview px pxat reentrant remove
  shared simulate snapshot soft steal strict transaction truncate try tx txn update upsert
`);

/** The known option that does what other stores call `name`. */
export function synonymOf(name: string, known: readonly string[]): string | undefined {
  const plain = plainName(name);
  return SYNONYMS.find(([pattern, meant]) => known.includes(meant) && pattern.test(plain))?.[1];
}

/** True if the name states a bound, a condition or a mode: a call that ignored it would do something else than its caller said. */
export function isDecisive(name: string): boolean {
  const words = name
    .replace(/([a-z0-9])([A-Z])/g, "$1 $2")
    .toLowerCase()
    .match(/[a-z]+/g);
  if (words === null) return false;
  const first = words[words[0] === "is" ? 1 : 0] ?? "";
  return (
    DECISIVE_NAMES.has(plainName(name)) ||
    DECISIVE_FIRST_WORDS.has(first) ||
    words.some((word) => DECISIVE_WORDS.has(word))
  );
}

/** True for another spelling, a part of the words (`size` for `sizeBytes`), or one letter wrong, missing or too many. */
export function isMisspelling(given: string, known: string): boolean {
  const [a, b] = [plainName(given), plainName(known)];
  if (a === b || (known.startsWith(given) && /^[A-Z]/.test(known.slice(given.length)))) return true;
  return Math.min(a.length, b.length) >= GUESSED_LENGTH_MIN && differsByOne(a, b);
}

function plainName(option: string): string {
  return option
    .replace(/^is(?=[A-Z])/, "")
    .replace(/[^A-Za-z0-9]/g, "")
    .toLowerCase();
}

function differsByOne(a: string, b: string): boolean {
  if (Math.abs(a.length - b.length) > 1) return false;
  let start = 0;
  while (start < a.length && a[start] === b[start]) start += 1;
  const [restOfA, restOfB] = [a.slice(start), b.slice(start)];
  const isSwapped =
    restOfA[0] === restOfB[1] && restOfA[1] === restOfB[0] && restOfA.slice(2) === restOfB.slice(2);
  return (
    isSwapped ||
    restOfA.slice(1) === restOfB.slice(1) ||
    restOfA.slice(1) === restOfB ||
    restOfA === restOfB.slice(1)
  );
}

function wordSet(text: string): ReadonlySet<string> {
  return new Set(text.trim().split(/\s+/));
}
