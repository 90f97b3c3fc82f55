import { spawnSync } from "node:child_process";
import { chmod, chown, mkdir, readFile } from "node:fs/promises";
import { whyNoMounts } from "@holdfast/fuse";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { errorOf, MemberProcess, type RunSettings, useWorkplace } from "@holdfast/workplace";
import { beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";

const NOBODY = 65_534;
const workplace = useWorkplace();

beforeAll(() => mkdir(workplace.path("m")).then(() => {}));
beforeEach(({ skip }) => {
  const reason = whyNoMounts();
  skip(reason !== undefined, reason);
});

async function startMount(url: string, settings: RunSettings = {}): Promise<MemberProcess> {
  const mount = new MemberProcess(workplace.spawn(["mount", url, "models", "m", "--json"], settings));
  onTestFinished(async () => void (await mount.end("SIGTERM")));
  await mount.started;
  return mount;
}

test("a mount shows a store, outlasts a SIGKILL of its serving process, and ends on SIGHUP", async () => {
  const url = await workplace.volume("mounted.hf");
  const volume = await openPatientVolume(url);
  onTestFinished(() => volume.close());
  const store = await volume.objects("models", { limitBytes: 16 << 20 });
  await store.put("llama/weights", "0123456789\n".repeat(100_000));
  const mount = await startMount(url);
  const { servingPid } = JSON.parse(await mount.logged("mount.serving"));

  const read = await workplace.shell(
    `timeout 200 sh -c 'exec 3<m/llama/weights; kill -9 ${servingPid}; uniq -c <&3; find m -type f -printf "%p %s "; df -m --output=source,size m' | xargs`,
  );

  expect(read).toMatchObject({
    stdout: "100000 0123456789 m/llama/weights 1100000 Filesystem 1M-blocks holdfast:models 16\n",
    stderr: "",
  });
  expect(await mount.started).toEqual({
    directory: workplace.path("m"),
    store: "models",
    pid: mount.child.pid,
    servingPid,
  });
  expect(await mount.end("SIGHUP")).toMatchObject({ code: 0 });
  expect(await readFile("/proc/self/mountinfo", "utf8")).not.toContain(workplace.directory);
});

test("a store that does not exist is not mounted", async () => {
  const result = await workplace.run([
    "mount",
    await workplace.volume("empty.hf"),
    "models",
    "m",
    "--json",
    "--log-level",
    "silent",
  ]);

  expect([result.code, errorOf(result).code]).toEqual([3, "ERR_HOLDFAST_OBJECT_STORE_UNKNOWN"]);
});

describe("in a mount namespace with its own /dev", () => {
  const withDev = (setUp: string): string[] => [
    "unshare",
    "-m",
    "sh",
    "-c",
    `mount -t tmpfs dev /dev && mknod -m 666 /dev/null c 1 3 && ${setUp} && exec "$@"`,
    "sh",
  ];

  beforeEach(({ skip }) => skip(process.getuid?.() !== 0, "making a mount namespace needs root"));

  test("a missing /dev/fuse is named, with the remedy", async () => {
    const result = await workplace.run(["mount", "any.hf", "models", "m", "--json"], {
      within: withDev("true"),
    });

    expect(result.code).toBe(1);
    expect(errorOf(result)).toEqual({
      code: "ERR_HOLDFAST_FUSE_UNAVAILABLE",
      message: expect.stringContaining("modprobe fuse"),
    });
  });

  test("an ordinary user mounts and unmounts through fusermount", async ({ skip }) => {
    const tools = spawnSync("sh", ["-c", 'command -v fusermount && test -x "$0"', process.execPath], {
      uid: NOBODY,
    });
    skip(tools.status !== 0, "an ordinary user cannot run fusermount or this Node.js");
    const url = await workplace.volume("user.hf");
    const volume = await openPatientVolume(url);
    await (await volume.objects("models")).put("a", "mine");
    await volume.close();
    await chmod(workplace.directory, 0o755);
    for (const path of [url, workplace.path("m")]) await chown(path, NOBODY, NOBODY);
    const asNobody = ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups"];

    const mount = await startMount(url, {
      within: [...withDev("mknod -m 666 /dev/fuse c 10 229"), ...asNobody],
    });
    const read = await workplace.shell(
      `timeout 200 nsenter -m -t ${mount.child.pid} ${asNobody.join(" ")} cat "$PWD/m/a"`,
    );

    expect(read).toMatchObject({ stdout: "mine", stderr: "" });
    expect(await mount.end("SIGINT")).toMatchObject({
      code: 0,
      stderr: expect.not.stringContaining("mount.cut-off"),
    });
  });
});
