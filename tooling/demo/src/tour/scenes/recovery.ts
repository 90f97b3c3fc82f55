/*
 * After the recovery of NFSv4: a new server knows who may hold locks, but not which. It grants none during a grace period, in which the
 * holders reclaim theirs.
 */
import assert from "node:assert/strict";
import type { Stage } from "../stage.ts";

/** The grace period lasts as long as the lease of the holder that stays silent. */
const LATE_LEASE_MS = 10_000;

/** Plays the scene. */
export async function recovery(stage: Stage): Promise<void> {
  const path = await stage.volume("locks.hf");
  const ada = await stage.member(path, { name: "ada" });
  const [bob, eve, max] = await Promise.all([
    stage.member(path, { name: "bob" }),
    stage.member(path, { name: "eve", listen: false }),
    stage.member(path, { name: "max", listen: false, lockLeaseMs: LATE_LEASE_MS }),
  ]);
  const printer = await eve.call("lock", "printer");
  const ledger = await max.call("lock", "ledger");
  const { term } = await bob.call("status");
  assert.equal((await ada.call("logged", "election.won")).at(-1)?.term, term);
  stage.tell("grant", `ada serves term ${term}; eve locks "printer" with token ${printer}`);
  stage.tell("grant", `max locks "ledger" with token ${ledger}, under a lease of ${LATE_LEASE_MS / 1000} s`);

  max.child.signal("SIGSTOP");
  const killedMs = performance.now();
  await ada.child.stop("SIGKILL");
  const [won] = await stage.until(
    () => bob.call("logged", "election.won"),
    (wins) => wins.length > 0,
  );
  assert(won?.term !== undefined && won.term > term);
  stage.tell("crash", `SIGSTOP to max, SIGKILL to ada; bob wins term ${won.term}`);

  const { locks } = await stage.until(
    () => bob.call("locks", "printer"),
    (list) => list.locks.length > 0 || list.recoveryMs === 0,
  );
  assert.deepEqual(
    locks[0]?.holders.map(({ member, token }) => [member, token]),
    [["eve", printer]],
  );
  stage.tell("reclaim", `eve reclaims "printer" in the grace period; bob lists it with the same token`);

  await bob.call("lock", "unused");
  const waitedMs = performance.now() - killedMs;
  assert(waitedMs >= LATE_LEASE_MS, `a lock was granted after only ${waitedMs} ms`);
  stage.tell(
    "grace",
    `max might hold any other lock, so even an unused one is granted only after ${(waitedMs / 1000).toFixed(1)} s`,
  );
  const next = await bob.call("lock", "ledger");
  assert(next > ledger);
  stage.tell("grant", `bob locks "ledger" with the greater token ${next}`);

  max.child.signal("SIGCONT");
  assert.equal(await max.call("lockState", "ledger"), "ERR_HOLDFAST_LOCK_LOST");
  assert.equal(await eve.call("lockState", "printer"), "held");
  stage.tell(
    "too late",
    "SIGCONT to max, whose lock says ERR_HOLDFAST_LOCK_LOST; eve has held hers throughout",
  );
}
