/*
 * The protocol of clients without the disk. The targets follow the table of calls, so a new call needs nothing here.
 */
import { CALLS, Control, decodeFailure, Failure, Handle } from "@holdfast/remote";
import { type FuzzTarget, type Verdict, verdictOf } from "../target.ts";
import { encodedSample, family } from "./family.ts";
import { sampleOf } from "./sample-of.ts";
import { type Place, ServedRig, TRANSACTION_HANDLE } from "./served-rig.ts";

/** The names in a request: its first one, and all later ones. Mixed ones find a call that checks only one of its names. */
const NAMINGS: readonly (readonly [Place, Place])[] = [
  ["open", "open"],
  ["shelf", "shelf"],
  ["vault", "vault"],
  ["open", "vault"],
  ["vault", "open"],
];

/** A number that no call has. */
const NO_CALL = 29;

const COMMANDS: readonly number[] = [NO_CALL, ...Object.values(Control), ...CALLS.keys()];

/** So the volume never fills up, and what a client has destroyed comes back. */
const INPUTS_PER_VOLUME = 200;

/** The targets of this file. */
export async function clientTargets(): Promise<readonly FuzzTarget[]> {
  const calls = [...CALLS.values()];
  return [
    family("requests of clients", [Handle, ...calls.map(({ request }) => request)]),
    family("replies to clients", [Failure, ...calls.map(({ reply }) => reply)]),
    {
      name: "failures at a client",
      weight: 1,
      seeds: [encodedSample(Failure)],
      isFixedLength: false,
      feed: (input) => verdictOf(() => decodeFailure(input)),
    },
    await served(),
  ];
}

/** An input is one byte that chooses a command, and the request. */
async function served(): Promise<FuzzTarget> {
  let rig = await ServedRig.start();
  let fedCount = 0;
  const drop = inputOf(Control.drop, Handle.encode({ handle: TRANSACTION_HANDLE }));
  const seeds = [drop, ...seedsFor(rig)];
  const feed = async (input: Uint8Array, entropy: number): Promise<Verdict> => {
    fedCount += 1;
    if (fedCount % INPUTS_PER_VOLUME === 0) rig = await ServedRig.start();
    // Few mutations leave a request valid, and only a valid one gets as far as its rights.
    const bytes = (entropy % 4 === 0 ? seeds[(entropy >>> 2) % seeds.length] : undefined) ?? input;
    return await rig.attack(COMMANDS[(bytes[0] ?? 0) % COMMANDS.length] ?? NO_CALL, bytes.subarray(1));
  };
  return { name: "a client's requests at a member", weight: 1, seeds, isFixedLength: false, feed };
}

/** Each request for each naming, with and without its optional fields. */
function seedsFor(rig: ServedRig): Uint8Array[] {
  return [...CALLS.values()].flatMap(({ command, request }) =>
    NAMINGS.flatMap(([first, later]) =>
      [/^$/, /^optional\((?!binary)/].map((omitted) => {
        const names = [first];
        const sample = sampleOf(request.signature, (field, signature) => {
          if (omitted.test(signature)) return { value: undefined };
          if (field === "handle") return { value: TRANSACTION_HANDLE };
          if (signature.startsWith("string(")) return { value: names.pop() ?? later };
          if (signature.startsWith("DatasetName[")) return { value: rig.nameOf(names.pop() ?? later) };
          return undefined;
        });
        return inputOf(command, request.encode(sample));
      }),
    ),
  );
}

function inputOf(command: number, body: Uint8Array): Uint8Array {
  return Uint8Array.of(COMMANDS.indexOf(command), ...body);
}
