import { useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";

const place = useWorkplace();

test.each([
  { what: "a process whose address space is limited (ulimit -v)", limit: "ulimit -v 4000000", flags: "" },
  { what: "node --jitless", limit: ":", flags: "--jitless" },
])("$what makes, serves, reads and writes a volume", async ({ limit, flags }) => {
  const name = `volume${flags}.hf`;
  const result = await place.shell(`
    set -e
    ${limit}
    holdfast() { "$node" ${flags} "$main" "$@" 2> >(grep -v expose_wasm >&2); }
    holdfast mkfs ${name} --size 64M > made
    printf 'x%.0s' {1..40000} | holdfast put ${name} long -
    holdfast get ${name} long | wc -c
    coproc member { exec "$node" ${flags} "$main" run ${name} --log-level silent; }
    read -r -u "\${member[0]}" started
    holdfast get ${name} long --json | wc -c
    printf 'y%.0s' {1..40000} | holdfast put ${name} long - --json
    kill "$member_PID"
    wait "$member_PID"
  `);

  expect(result).toMatchObject({
    code: 0,
    stdout: `40000\n40026\n{"key":"long","bytes":40000,"dataset":"main"}\n`,
  });
});
