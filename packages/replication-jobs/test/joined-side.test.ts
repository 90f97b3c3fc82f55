import { mkdir, mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { checkConfined, readJoinRequest } from "../src/sides/joined-side.ts";

const requestFor = (side: string): string =>
  `holdfast replicate join --meeting ${"0".repeat(32)} --side ${Buffer.from(side).toString("base64url")}`;

test.each(["zfs:pool/beta", "zfs:pool/alphabet", "zfs:pool", "btrfs:/pool/alpha"])(
  "a key for pool/alpha does not open %s",
  (side) => {
    const words = { meeting: undefined, side: undefined, only: "zfs:pool/alpha" };

    expect(() => readJoinRequest(words, requestFor(side))).toThrow("this key is confined to zfs:pool/alpha");
    expect(readJoinRequest(words, requestFor("zfs:pool/alpha/home")).side.root).toBe("pool/alpha/home");
  },
);

test("a link in what a client has sent does not lead it out of its place", async () => {
  const folder = await mkdtemp(join(tmpdir(), "hf-confined-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const [alpha, beta] = [join(folder, "alpha"), join(folder, "beta")];
  await mkdir(join(alpha, ".received/one"), { recursive: true });
  await mkdir(join(alpha, "restored"));
  await mkdir(beta);
  for (const place of [".received/one", "restored"]) await symlink(beta, join(alpha, place, "link"));
  const open = (path: string): Promise<void> =>
    checkConfined({ type: "btrfs", root: join(alpha, path) }, `btrfs:${alpha}`);

  for (const path of [".received/one/link", ".received/one", "restored/link", "restored/link/new"])
    await expect(open(path)).rejects.toThrow("leads out of it");
  for (const path of ["", "restored", "new/one"]) await open(path);
});

test("a key for a dataset of a volume opens no other dataset, file or object store", () => {
  const words = { meeting: undefined, side: undefined, only: "/srv/b.hf#alpha" };

  for (const side of ["/srv/b.hf", "/srv/b.hf#alphabet", "/srv/c.hf#alpha", "zfs:alpha"])
    expect(() => readJoinRequest(words, requestFor(side))).toThrow("this key is confined");
  expect(readJoinRequest(words, requestFor("/srv/link/../b.hf#alpha/x")).side).toEqual({
    type: "volume",
    url: "/srv/b.hf",
    root: "alpha/x",
    stores: [],
  });
  expect(readJoinRequest({ ...words, stores: ["files"] }, requestFor(words.only)).side).toMatchObject({
    stores: ["files"],
  });
  expect(() =>
    readJoinRequest({ ...words, only: undefined, stores: ["files"] }, requestFor(words.only)),
  ).toThrow("--store needs --only");
});
