import type { Mutation } from "./mutation.ts";

/** The rules that keep fences and shared devices safe, broken. */
export const FENCE_MUTATIONS: readonly Mutation[] = [
  {
    rule: "guard-after-cut",
    omission: "a member writes again after a cut without reading whether it was evicted",
    edits: [
      {
        file: "packages/member/src/guards/write-guard.ts",
        text: "await readStanding(options)",
        replacement: '"entitled"',
      },
    ],
  },
  {
    rule: "copy-needs-proof",
    omission: "a member takes any device that does not show its server's beacon for a copy",
    edits: [
      {
        file: "packages/member/src/wiring/server-search.ts",
        text: "if (!this.#mayBeCopy) return this.#unshared.refused(record);",
        replacement: "",
      },
    ],
  },
  {
    rule: "no-campaign-in-doubt",
    omission: "a member campaigns while it finds out whether it shares its server's device",
    edits: [
      {
        file: "packages/member/src/guards/unshared-device.ts",
        text: "postponeCampaign(term);",
        replacement: "",
      },
    ],
  },
  {
    rule: "hints-before-greeting",
    omission: "a member looks for its first beacon through a cache that is still empty",
    edits: [
      {
        file: "packages/member/src/wiring/server-search.ts",
        text: "await this.#fillCaches();",
        replacement: "",
      },
    ],
  },
  {
    rule: "living-boot-is-spared",
    omission: "the fence agent is asked about a boot in which a member lives",
    edits: [
      {
        file: "packages/server/src/membership/fencing/host-mates.ts",
        text: "living.some((mate) => wouldCutOff(agent, target, mate))",
        replacement: "false",
      },
    ],
  },
  {
    rule: "awaited-boot-is-spared",
    omission: "the fence agent is asked about a boot whose member has not reconnected yet",
    edits: [
      {
        file: "packages/server/src/membership/fencing/host-mates.ts",
        text: "awaited.some(matters)",
        replacement: "false",
      },
    ],
  },
];
