import { expect, test } from "vitest";
import { parseSideAddress } from "../src/sides/side-address.ts";

test.each([
  ["zfs:tank/my files", { type: "zfs", root: "tank/my files" }],
  ["data.hf#shop/orders", { type: "volume", url: "data.hf", root: "shop/orders" }],
  ["file:a#b#", { type: "volume", url: "file:a#b", root: "" }],
  [
    "ssh://host/srv/b.hf",
    { type: "ssh", host: "host", side: { type: "volume", url: "/srv/b.hf", root: "" } },
  ],
  ["ssh://host/~/b.hf#x", { type: "ssh", host: "host", side: { type: "volume", url: "b.hf", root: "x" } }],
  ["btrfs:/mnt/a b", { type: "btrfs", root: "/mnt/a b" }],
  [
    "ssh://ada@host:2222/zfs:tank/x",
    { type: "ssh", host: "ada@host", port: 2222, side: { type: "zfs", root: "tank/x" } },
  ],
  [
    "ssh://[fe80::1]/btrfs:/x",
    { type: "ssh", host: "fe80::1", port: undefined, side: { type: "btrfs", root: "/x" } },
  ],
  ["tls://web-1@backup:7710/var/", { type: "tls", client: "web-1", host: "backup", port: 7710, path: "var" }],
])("%s names a side", (text, address) => {
  expect(parseSideAddress(text)).toEqual(address);
});

test.each([
  [
    "tank/home",
    '"tank/home" does not exist, and is not a side of a replication: write it like zfs:tank/home',
  ],
  ["./mistyped", "there is no database at this path"],
  ["btrfs:data", "no absolute path"],
  ["zfs:", '"zfs:" names nothing'],
  ["ssh://-oProxyCommand=x/zfs:tank", "is not a host"],
  ["ssh://host:99999/zfs:tank", "is not a host"],
  ["ssh://host/tank", '"tank" is not a side'],
  ["tls://a@backup:7710/x/../y", "is not a path below the client's side"],
  ["tls://backup:7710", "lacks the client's name or the port"],
])("%s is refused with what would be right", (text, message) => {
  expect(() => parseSideAddress(text)).toThrow(message);
});
