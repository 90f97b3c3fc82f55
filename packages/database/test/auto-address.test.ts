/*
 * Which address `auto` chooses.
 */
import { execFile, spawnSync } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
// Without patient times: only checks of arguments use this call.
import { chooseAddress, openVolume, type RouteSources } from "@holdfast/volume-node";
import { useWorkplace } from "@holdfast/workplace";
import { keepDefaultTimes, timeOptions } from "@holdfast/workplace/times";
import { describe, expect, test } from "vitest";

const place = useWorkplace();

const NAMESPACE = ["--map-root-user", "--net", "--mount"];
const SOME_LINK = "ip link add v0 type veth peer name v1 && ip address add fd00::1/64 dev v0";
const hasNamespaces = spawnSync("unshare", [...NAMESPACE, "sh", "-c", SOME_LINK]).status === 0;

/** Each entry is "LINK ADDRESS", with a third word if the address is temporary. */
function choiceAmong(
  entries: readonly string[],
  defaults: readonly string[],
  sources: RouteSources = {},
): string {
  const addresses = entries.map((entry) => {
    const [link = "", address = "", temporary] = entry.split(" ");
    return { link, address, family: address.includes(":") ? "IPv6" : "IPv4", isLasting: !temporary } as const;
  });
  const choice = chooseAddress({ addresses, defaultLinks: { IPv4: defaults, IPv6: defaults } }, sources);
  return choice.type === "chosen"
    ? choice.own.address
    : `one of ${choice.candidates.map(({ address }) => address).join(", ")}`;
}

const THREE = ["eth0 10.0.0.5", "eth1 10.1.0.5", "eth2 10.2.0.5", "docker0 172.17.0.1"];

test("the route to the server counts first, then that to the storage, then the default route", () => {
  const towardsStorage = "10.1.0.5";

  expect(choiceAmong(THREE, ["eth0"], { towardsServer: "10.2.0.5", towardsStorage })).toBe("10.2.0.5");
  expect(choiceAmong(THREE, ["eth0"], { towardsStorage })).toBe("10.1.0.5");
  expect(choiceAmong(THREE, ["eth0"])).toBe("10.0.0.5");
});

test("a storage server on this host, or in one of its containers, says nothing about the network", () => {
  for (const towardsStorage of ["127.0.0.1", "172.17.0.1"])
    expect(choiceAmong(THREE, ["eth2"], { towardsStorage })).toBe("10.2.0.5");
});

test("a temporary address is not chosen, although the kernel sends from it", () => {
  const entries = ["eth0 10.0.0.5", "eth0 fd00::abcd temporary", "eth0 fd00::5"];

  expect(choiceAmong(entries, [], { towardsServer: "fd00::abcd" })).toBe("fd00::5");
});

test("of one interface the primary IPv4 address is chosen", () => {
  expect(choiceAmong(["eth0 fd00::5", "eth0 10.0.0.5", "eth0 10.0.0.99"], [])).toBe("10.0.0.5");
});

test("equal default routes and bridges for containers are listed, not guessed", () => {
  expect(choiceAmong(THREE, ["eth0", "eth1"])).toBe("one of 10.0.0.5, 10.1.0.5, 10.2.0.5");
  expect(choiceAmong(["docker0 172.17.0.1"], [])).toBe("one of 172.17.0.1");
});

test("a misspelt auto is refused with its forms", async () => {
  const url = await place.volume("misspelt.hf");

  for (const listen of ["atuo", "atuo:7000", "auto:", "auto:65536", "auto:http", "AUTO"])
    await expect(openVolume(url, { listen })).rejects.toMatchObject({
      code: "ERR_HOLDFAST_ADDRESS_INVALID",
      message: expect.stringContaining("write auto, auto:PORT, tls://"),
    });
});

test.runIf(hasNamespaces)("auto follows the kernel's interfaces and routes (needs namespaces)", async () => {
  const words = [join(import.meta.dirname, "auto-address.mjs"), await place.volume("auto.hf")];

  const { stdout } = await promisify(execFile)("unshare", [...NAMESPACE, process.execPath, ...words]);

  expect(JSON.parse(stdout)).toEqual({
    withoutNetwork: expect.stringMatching(/^ERR_HOLDFAST_LISTEN: .* bring its network up first$/),
    twoNetworks: expect.stringMatching(
      /^ERR_HOLDFAST_LISTEN: .*: tls:\/\/10.1.0.5:7000 \(eth0\), tls:\/\/10.2.0.5:7000 \(eth1\)$/,
    ),
    defaultRoute: "tls://10.2.0.5:7000",
    besideServer: expect.stringMatching(/^tls:\/\/10\.1\.0\.5:\d+$/),
    onlyIpv6: "tls://[fd00::1:5]:7000",
  });
});

describe.runIf(hasNamespaces)("a host whose address changes (needs namespaces)", () => {
  test("does not hang at the next fail-over, and keeps its interface and port", async ({ signal }) => {
    expect(await outcomeOf("failOver", signal)).toEqual(["tls://10.1.0.6:7001"]);
  });

  test("starts the server's thread at the new address", { tags: "long" }, async ({ signal }) => {
    keepDefaultTimes();
    expect(await outcomeOf("thread", signal)).toMatch(/^tls:\/\/10\.1\.0\.6:/);
  });

  test(
    "warns that an explicit address has vanished, and takes no other",
    { tags: "long" },
    async ({ signal }) => {
      expect(await outcomeOf("explicit", signal)).toEqual({
        code: "address.lost",
        message: expect.stringMatching(/^this host no longer has the address 10\.1\.0\.5, .*--listen auto/),
        addresses: ["tls://10.1.0.5:7000"],
      });
    },
  );

  test(
    "follows its name while the old address stays, and warns while the name leads elsewhere",
    { tags: "long" },
    async ({ signal }) => {
      expect(await outcomeOf("movedName", signal)).toEqual({
        code: "address.name-moved",
        message: expect.stringMatching(/^the name of this host now leads to 10\.1\.0\.6, /),
        addresses: ["tls://moving.test:7001"],
      });
    },
  );

  test("uses another interface only while its own has no address", { tags: "long" }, async ({ signal }) => {
    expect(await outcomeOf("otherInterface", signal)).toEqual([
      "address.lost tls://10.1.0.5:7000",
      "address.regained tls://10.2.0.5:7000",
      "address.regained tls://10.1.0.6:7000",
    ]);
  });
});

async function outcomeOf(scene: string, signal: AbortSignal): Promise<unknown> {
  const words = [
    join(import.meta.dirname, "changed-address.mjs"),
    await place.volume(`${scene}.hf`),
    scene,
    JSON.stringify(timeOptions() ?? {}),
  ];
  const { stdout } = await promisify(execFile)("unshare", [...NAMESPACE, process.execPath, ...words], {
    signal,
  });
  return JSON.parse(stdout);
}
