/* The adapter to the agents of ClusterLabs: with their fence_dummy, whose plug is a file, and with stand-ins for agents that go wrong. */
import { existsSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { SILENT_LOGGER } from "@holdfast/environment";
import { useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { examineFence } from "../src/named-fence.ts";
import { ask, bridgedPlace, enrolled, writeScript } from "./fence-bench.ts";

const place = useWorkplace();

const DUMMY = "/usr/sbin/fence_dummy";
const METADATA = '<parameter name="plug"/><action name="on" automatic="0"/><action name="status" />';
const OTHER = "clusterlabs:agent:other";

/** The fence of a stand-in. `cases` are those of a shell's `case` on `ACTION:PLUG`; all else succeeds. */
async function standIn(cases: string, { metadata = METADATA, options = "" } = {}): Promise<string> {
  const body = `cat > input; cat input >> inputs
case "$(sed -n s/^action=//p input):$(sed -n 's/^\\(plug\\|ip\\)=//p' input)" in
metadata:) echo '${metadata}';;
${cases}
esac`;
  await writeFile(place.path("inputs"), "");
  await writeFile(place.path("options"), options);
  return `clusterlabs:${await writeScript(place.path("agent"), body)}?plug=own&options=${place.path("options")}`;
}

const inputs = (): Promise<string> => readFile(place.path("inputs"), "utf8");

test.runIf(existsSync(DUMMY))(
  "fence_dummy (if fence-agents is installed) powers off the other host only",
  async () => {
    const [own, other] = [place.path("own"), place.path("other")];
    await Promise.all([writeFile(own, "on"), writeFile(other, "on")]);
    const agent = await enrolled(`clusterlabs:${DUMMY}?plug-option=status_file&plug=${own}`);

    const { isConfirmed } = await ask(agent, { tag: `clusterlabs:fence_dummy:${other}` });

    expect([isConfirmed, await readFile(own, "utf8"), await readFile(other, "utf8")]).toEqual([
      true,
      "on",
      "off",
    ]);
  },
);

test("the agent gets the options, the time limit, the plug and the action on its input", async () => {
  const agent = await enrolled(
    await standIn('status:other) echo "Status: OFF"; exit 2;;', { options: "# keys\nsecret_key=a=b\n" }),
  );

  expect(await ask(agent, { tag: OTHER })).toMatchObject({ isConfirmed: true });
  expect(await inputs()).toContain("power_timeout=600\nsecret_key=a=b\nplug=other\naction=off\n");
});

test("a power fence is refused for an NBD server that outlives the host", async () => {
  const bridged = await bridgedPlace();
  const device = Object.create(bridged.device, { url: { value: "nbd://192.0.2.1/volume" } });

  expect(await examineFence(await standIn(""), { ...bridged, device })).toMatchObject([
    { remedy: expect.any(String), text: expect.stringContaining("may still hold the writes") },
  ]);
});

test("an agent that has an address for each host gets the plug as that address", async () => {
  await enrolled(
    await standIn("", { metadata: `${METADATA}<parameter name="port_as_ip"/><parameter name="ip"/>` }),
  );

  expect(await inputs()).toContain("ip=own\naction=status\n");
});

test.each([
  ["off fails", 'off:other) exit 1;; status:other) echo "Status: OFF"; exit 2;;'],
  ["the status stays on", 'status:other) echo "Status: ON";;'],
  ["the status exits with 2 for a wrong call", 'status:other) echo "usage" >&2; exit 2;;'],
])("a death is not confirmed if %s", async (_, cases) => {
  expect(await ask(await enrolled(await standIn(cases)), { tag: OTHER })).toMatchObject({
    isConfirmed: false,
  });
});

test("a secret that the agent repeats is in no message", async () => {
  const cases = 'off:other) echo "Ignoring unknown option $(grep pasword input)" >&2; exit 1;;';
  const agent = await enrolled(await standIn(cases, { options: "pasword=sesame" }));

  expect((await ask(agent, { tag: OTHER })).detail).toBe(
    "other was not powered off: Ignoring unknown option pasword=…",
  );
});

test.each([
  ["that has restarted is confirmed", { tag: OTHER, isTagInUse: true, currentBootId: "later" }, true],
  ["whose plug a host of another name has is not confirmed", { tag: OTHER, isTagInUse: true }, false],
  ["of another agent is not confirmed", { tag: "clusterlabs:fence_gce:other" }, false],
])("a host %s, and not powered off", async (_, target, isConfirmed) => {
  expect(await ask(await enrolled(await standIn("")), target)).toMatchObject({ isConfirmed });
  expect(await inputs()).not.toContain("action=off");
});

test.each([
  ["a plug that is off", 'status:own) echo "Status: OFF"; exit 2;;', {}, "so that is not this host"],
  [
    "options that the agent refuses",
    'status:own|validate-all:own) echo "no region" >&2; exit 1;;',
    {},
    "no region",
  ],
  ["an agent without plugs", "", { metadata: '<action name="status" />' }, "plug-option"],
  ["an agent that cuts paths", "", { metadata: METADATA.replace('"0"', '"1"') }, "can switch power"],
  ["a file that makes unknown hosts count as off", "", { options: "missing-as-off=1" }, "remove that line"],
  ["a line that is no option", "", { options: "\nsesame" }, "line 2 of"],
])("%s is refused at the opening", async (_, cases, settings, message) => {
  await expect(enrolled(await standIn(cases, settings))).rejects.toThrow(message);
});

test("an outage of the agent's service is a warning at the opening, and a failure of the examination", async () => {
  const [text, warnings] = [await standIn('status:own) echo "unreachable" >&2; exit 1;;'), [] as object[]];

  await enrolled(text, { ...SILENT_LOGGER, warn: (facts) => void warnings.push(facts) });

  expect(warnings).toMatchObject([{ event: "fence.unverified", plug: "own" }]);
  expect(await examineFence(text, await bridgedPlace())).toMatchObject([{ remedy: expect.any(String) }]);
});
