import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { mount } from "../src/index.ts";
import { flatFiles, MountRig, needMounts } from "./mount-rig.ts";

needMounts();

const FILES = flatFiles({ a: "first", b: "second" });

/** Mounts in a process of its own, which then runs `last`. */
function mountAnd(last: string): string {
  const program = `import { mount } from "${new URL("../dist/index.js", import.meta.url).href}"; await mount(".", { stat() {}, list() {}, open() {} }); ${last}`;
  return `exec '${process.execPath}' --input-type=module -e '${program}' 9>&-`;
}

test.for([
  ["missing", "it does not exist"],
  ["file", "it is not a directory"],
  [".", "it is not empty"],
  ["mount point", "fuse.node is mounted there"],
] as const)("mounting at %s is refused: %s", async ([name, reason]) => {
  const rig = new MountRig();
  writeFileSync(join(rig.folder, "file"), "");
  await rig.mount(FILES);

  await expect(mount(join(rig.folder, name), FILES)).rejects.toMatchObject({
    code: "ERR_HOLDFAST_MOUNT_POINT",
    message: expect.stringContaining(reason),
  });
});

test("a mount whose first request never arrives ends at its signal, and frees the directory", async () => {
  const rig = new MountRig();
  const { execPath } = process;
  onTestFinished(() => void (process.execPath = execPath));
  process.execPath = join(rig.folder, "silent");
  writeFileSync(process.execPath, "#!/bin/sh\nexec /bin/sleep 600\n", { mode: 0o755 });
  const ending = new AbortController();
  const mounting = mount(rig.directory, FILES, { signal: ending.signal });
  await expect.poll(() => rig.isMounted).toBe(true);

  ending.abort();

  await expect(mounting).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
  expect(rig.isMounted).toBe(false);
});

test("a mount needs neither dd nor cat, whose output may be held back", async ({ skip }) => {
  const rig = new MountRig();
  skip(process.geteuid?.() !== 0, "hiding a program takes root");
  const script = join(rig.folder, "mount.sh");
  writeFileSync(script, mountAnd(`console.log("mounted"); process.exit();`));

  const hidden = "for name in dd cat; do mount --bind /dev/null $(command -v $name) || exit; done";

  expect(await rig.run(`unshare --mount bash -c '${hidden}; . ${script}'`)).toBe("mounted");
});

test("a busy mount frees its directory at once, serves its users to their end, and leaves the next mount alone", async () => {
  const rig = new MountRig();
  const mounted = await rig.mount(FILES);
  const script = rig.start("pause; cat a");
  await script.paused;

  const unmounted = mounted.unmount({ graceMs: 60_000 });
  await expect.poll(() => !rig.isMounted).toBe(true);
  await rig.mount(flatFiles({ a: "next" }));

  expect(await script.resume()).toBe("first");
  await unmounted;
  expect(await rig.run("cat a")).toBe("next");
});

test("programs that outlast the grace get errors", async () => {
  const rig = new MountRig();
  const mounted = await rig.mount(FILES);
  const script = rig.start("exec 3<b; pause; cat <&3");
  await script.paused;

  await mounted.unmount({ graceMs: 10 });

  expect(await script.resume()).toContain("not connected");
  expect(rig.logged).toMatchObject([{ event: "mount.cut-off", openCount: 1 }]);
});

test("umount by somebody else ends the mount", async () => {
  const rig = new MountRig();
  const mounted = await rig.mount(FILES);

  await rig.run('cd /; umount "$0" || fusermount -u "$0"');

  await expect(mounted.ended).resolves.toBeUndefined();
});

test("a process that crashes leaves no mount behind", async () => {
  const rig = new MountRig();

  expect(await rig.run(mountAnd("throw new Error(6 * 7)"))).toContain("Error: 42");
  expect(rig.isMounted).toBe(false);
});

test("mounting does not hang if PATH leads into the mount", async () => {
  const rig = new MountRig();

  expect(await rig.run(`PATH=$PWD/bin:$PATH; ${mountAnd('console.log("mounted"); process.exit()')}`)).toBe(
    "mounted",
  );
});

test("the mount of a killed process is removed by the next one", async () => {
  const rig = new MountRig();
  await rig.run(mountAnd('process.kill(process.pid, "SIGKILL")'));
  expect(rig.isMounted).toBe(true);

  await rig.mount(FILES);

  expect(await rig.run("cat a")).toBe("first");
  expect(rig.logged).toMatchObject([{ event: "mount.stale-removed" }]);
});
