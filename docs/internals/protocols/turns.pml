/*
 * Terms that never run out, for the model checker Spin: the slots of a volume are used again, lap after lap, while members run.
 * election.md explains the rules, and E1 to E9 that they build on; election.pml models those in more detail.
 * tooling/model/check-election.mjs runs this model and its mutants.
 *
 * Names
 *   slot, lap    Term t stands in slot (t-1) mod N, in lap (t-1) div N. A slot has X, Y and a record in two halves of two copies.
 *                Every block says of which lap it is.
 *   bank, use    The slots are K equal parts, the banks, which are used in turn: use u of terms stands in bank u mod K.
 *                A volume begins with the uses 0 to K-1 prepared.
 *   seam         where one use ends and the one that terms go on in begins, in another bank
 *   held         A bank is held by a server that may still write to it, because it stands still in the midst of a preparation.
 *   late         A process is late if it was paused while others used its slot again.
 *                No write can be stopped, so a late write must do no harm.
 *   over         A winner is over when it has signed out, or when its death is confirmed outside of the volume. Either means that it
 *                writes nothing more in that term and has no write under way.
 *
 * Rules
 *   T1 name first  The winner of a term writes copy 0 of its first record, which names it. Then it looks (the check E7, over the seam).
 *                If another candidate is ahead of it, it never writes copy 1; it may sign out by writing copy 0 once more. Otherwise: copy 1,
 *                and the check as always. Later records: copy 0, copy 1, check.
 *                So a winner that is late and was not named damages copy 0 of one record, never both copies.
 *   T2 prepare   A server in the last use that is ready prepares another one (T6 says which) slot by slot. It reads a slot's four record
 *                blocks after its own election; let m be the newest lap in them. The slot is free, and all its blocks become pristine of the
 *                new lap, if
 *                  - m is the new lap: the server before has found it free and begun; or
 *                  - a record of lap m stands there and its winner is over, however many laps ago that was; or
 *                  - no record of lap m stands there, and copy 0 of half 0 is pristine: no winner has been named; or
 *                  - no record of lap m stands there, and Y is still pristine of lap m: the term has no winner.
 *                Otherwise it is left out: X becomes void, Y pristine, both of the new lap, its records stay, and the term is never won.
 *                (Copy 0 that is damaged, or was overwritten by a late process, may hide a name.)
 *                If no slot is free, the server judges them again later, and does not go on before one is.
 *   T2 sign out  The last write of a winner is copy 1 of a record that says so. Copy 0 alone says nothing yet, except in a first record (T1).
 *                A winner does not sign out while a write of it is under way, or after one has failed.
 *   T3 intent    "Term t prepares use v" is committed before the first of these writes. A later server that finds this takes over, by such
 *                a commit of its own, when t is over; until then it leaves that use alone.
 *   T4 two steps When all of it is durable, a commit says "ready", and behind that one another says "open". Candidates go on into a use when
 *                the newest record says "open"; checks cross the seam from "ready" on.
 *   T5 laps      A block of an older lap is never pristine, never a mark, and in a record's place counts as damaged. A slot that would count as
 *                damaged says nothing if it holds no record of this lap and, in a place other than copy 0 of half 0, a sound block of an older
 *                one: it was left out, or was not prepared to its end (T6). No late process writes to these three places (T1). X and Y do not
 *                tell: a late process may have overwritten them. A process that meets a newer lap than its own is late: it begins anew, and
 *                writes nothing more in its term, except that it signs out (T1 says how).
 *   T6 hold      The use to prepare is the first one behind the last ready use whose bank nobody holds, and never in the bank of the ready one.
 *                If a server finds that term t prepares a use, and t is not over, one commit says "t holds that bank" and "I prepare another
 *                use" (T3). If there is no other, it waits. The use of t is skipped: candidates and checks go over it, while the search for the
 *                newest record (E5) goes through its slots. Every record names the holders. A server that begins a preparation drops those
 *                that are over. A holder whose slot is used again is over as well: T2 has judged it.
 *   T7 move      A server in the last ready use may replace all banks by a new extent. A commit gives it the extent. It writes all slots there,
 *                and then says "ready" and "open" of the first bank (T4). The terms of the extent begin above every use that may have been
 *                prepared, and E5 goes from there straight to the seam. The banks that were left are never prepared again: their newest record
 *                is the way to the extent. The code moves only when it can prepare no bank; the model may move at any time.
 *
 * Asserted       A term has one winner at most. Acknowledged commits form one chain. After every write the newest acknowledged one can be
 *                read, and no half of its term has lost both copies. No candidate takes what is written late, or was prepared in part, for a
 *                damaged record. A process considers itself late only if a later term has been won. The newest record in the first banks
 *                names the extent in which commits are acknowledged.
 *
 * Simplified     A process that is not scheduled any more is paused or has crashed, and a write that lands late is a pause before it.
 *                X and Y of a slot are written one after the other here, in one write by the code: the other order holds as well.
 *                Reading a slot is one step. A candidate finds its term in one step, and voters are numbered in the order in which they do so
 *                first. Damage never hits the other copy of a record that a late write has hit, or the other way round: T1 spends
 *                the second copy, and both together halt elections as two damaged copies do today.
 *                Terms move once, from the last use of the first lap. Each extent has term numbers of its own here.
 *
 *   -DVOTERS=n   candidates            -DLIVES=n    terms that each may try to win      -DT=n  slots in a bank      -DTERMS=n  terms in all
 *   -DBANKS=n    banks, 2 to 4; with 2 no bank is ever held: the server waits
 *   -DCOMMITS=n  records, at least, of a server that has nothing to prepare             -DDEATHS=n  deaths of winners, at any time
 *   -DSTART=n    the first n terms have been won, and are over                          (at most those of BANKS-1 banks)
 *   -DHELD       the last slot of use 0 was left out: its winner of the lap before lives, and writes another record and signs out
 *   -DSLEEPER=b  bank b is held from the beginning, by a server that begins to write there at any time, and signs out
 *                (BANKS above 2; neither the bank of term START nor that of the next term)
 *   -DEXTENTS    T7: each server of use BANKS-1 may take an extent; the first begins with use 2 * BANKS, the second with 4 * BANKS (BANKS=3)
 *   -DLATE_MARKS=n  -DLATE_NAMES=n  n late writes of an older lap to any X or Y, or to copy 0 of any first record
 *   -DDAMAGE=n   n blocks are damaged  -DUNREADABLE=n  n pristine terms could not be read and are marked void (E1)
 *   -DCOVER=t -DCOVER_NUMBER=n  must fail: record n of term t is acknowledged; with -DCOVER_HOLDER=h it also names h as a holder
 *
 * Mutants, each of which must be caught:
 *   T1  -DNO_LOOK         the first record is written without looking
 *   T1  -DBOTH_FIRST      both copies of the first record are written before the look
 *   T1  -DOUT_TWICE       a winner that must stop at the look signs out as always, in both copies
 *   T2  -DNO_NAMES        every slot is free, even one that names a winner
 *   T2  -DNAMES_FIRST     the names are read before the server's own election
 *   T2  -DOLD_IS_NOBODY   records of a lap before the last one name nobody               (-DHELD -DVOTERS=2)
 *   T2  -DNOTHING_HIDDEN  a first copy that was overwritten hides no name                (-DLATE_NAMES=2)
 *   T2  -DOUT_AT_ONCE     copy 0 is enough to have signed out                            (-DLATE_NAMES=1)
 *   T2  -DOUT_EARLY       a server signs out while a write of it is under way            (-DT=2 -DSTART=2 -DTERMS=5 -DCOMMITS=5)
 *   T3  -DNO_INTENT       the record does not say who prepares                           (-DT=2 -DSTART=2 -DTERMS=5)
 *   T3  -DNO_HEIR         a later server takes over at once                              (the same)
 *   T4  -DEARLY           candidates go on as soon as a server prepares                  (the same)
 *   T4  -DONE_STEP        candidates go on at "ready"                                    (the same)
 *   T4  -DNO_SEAM         checks end with the use                                        (the same)
 *   T5  -DNO_LAP          a pristine block of any lap is pristine
 *   T5  -DNEWER_IS_PRISTINE  a check that meets a newer lap passes                       (-DTERMS=4)
 *   T5  -DVOID_TELLS      a slot was left out if X is void, and not otherwise            (-DHELD -DVOTERS=2 -DLATE_MARKS=1)
 *   E3  -DNO_SPLITTER     Y is not looked at before it is set
 *   E7  -DNO_CHECK        no check at all
 * and with A = -DBANKS=3 -DSTART=2 -DTERMS=5 -DSLEEPER=0 -DVOTERS=2, B = -DBANKS=3 -DT=2 -DSTART=4 -DDEATHS=0
 *   T5  -DHALF_IS_DAMAGED   a slot that was prepared in part is damaged                              (A)
 *   T5  -DY_TELLS           such a slot is known by its pristine Y                                   (A -DLATE_MARKS=1)
 *   T5  -DDAMAGED_IS_EMPTY  a slot with any block that is not of this lap says nothing               (A -DLATE_NAMES=1)
 *   T6  -DNO_HEIR           a later server prepares the use that its holder may still write to       (B -DTERMS=9)
 *   T6  -DFORGOTTEN         servers of later uses forget who holds a bank                            (-DBANKS=4 -DSTART=3 -DTERMS=6 -DSLEEPER=1)
 *   T6  -DNO_SKIP           candidates go on into the use that was skipped                           (B -DTERMS=9 -DCOMMITS=5)
 *   T6  -DCHECK_SKIPPED     checks go on there                                                       (the same)
 *   T6  -DONWARD            the use to prepare is behind the skipped one, also if one before is free (B -DTERMS=13 -DCOMMITS=1 -DSLEEPER=0)
 *   T6  -DONLY_NAMED        a holder whose slot was used again is never over                         (B -DTERMS=13 -DCOMMITS=1 -DVOTERS=4; not in the script, for it takes long)
 * and with C = -DEXTENTS -DBANKS=3 -DT=2 -DSTART=4 -DTERMS=25 -DDEATHS=0 -DCOMMITS=1
 *   T7  -DNO_GRANT          an extent is written before a commit gives it, so the next server takes the same one   (C)
 *   T7  -DREADY_UNWRITTEN   an extent is ready before its records are written                                      (C)
 *   T7  -DWAY_REUSED        a server in the extent prepares the bank that leads there                              (C)
 *   T7  -DCHECK_STAYS       checks do not cross into an extent                                                     (C)
 *   T7  -DENTER_READY       candidates enter an extent at "ready"                                                  (C)
 *
 * Complete searches without an error (spin FLAGS -a turns.pml; gcc -O2 -DSAFETY -DCOLLAPSE -DMEMLIM=4800 -o pan pan.c; ./pan -E -m3000000):
 *   -DTERMS=4                                                     0.9 million states
 *   -DTERMS=5 -DVOTERS=4                                         28.3 million
 *   -DTERMS=4 -DLIVES=2 -DDEATHS=0 -DCOMMITS=1                    6.3 million
 *   -DT=2 -DSTART=2 -DTERMS=5                                     2.3 million
 *   -DT=2 -DSTART=2 -DTERMS=5 -DLATE_NAMES=1                     17.7 million
 *   -DT=2 -DSTART=2 -DTERMS=5 -DDAMAGE=1 -DDEATHS=0 -DCOMMITS=1  12.0 million
 *   -DT=2 -DSTART=1 -DTERMS=5 -DUNREADABLE=1                     15.1 million
 *   -DT=3 -DSTART=3 -DTERMS=7 -DVOTERS=4 -DDEATHS=0 -DCOMMITS=1  26.4 million
 *   -DLATE_NAMES=2                                                8.3 million
 *   -DLATE_MARKS=1                                                6.8 million
 *   -DHELD -DLATE_MARKS=1 -DLATE_NAMES=1                         20.6 million
 *   -DDAMAGE=1 -DCOMMITS=1                                       11.5 million
 *   -DBANKS=3 -DTERMS=4                                           2.1 million
 * with S = -DBANKS=3 -DT=2 -DSTART=4 (a server stands still, its successor skips the use)
 *   S -DTERMS=9                                                   6.4 million
 *   S -DTERMS=13 -DVOTERS=4 -DDEATHS=0 -DCOMMITS=1               41.3 million
 *   S -DTERMS=9 -DDEATHS=0 -DCOMMITS=1 -DLATE_MARKS=1            12.9 million
 *   S -DTERMS=9 -DDEATHS=0 -DCOMMITS=1 -DLATE_NAMES=1             6.6 million
 *   S -DTERMS=9 -DDEATHS=0 -DCOMMITS=1 -DDAMAGE=1                35.9 million
 *   S -DTERMS=9 -DDEATHS=0 -DCOMMITS=1 -DSLEEPER=0                4.9 million   two servers stand still, and the first use is free again
 * and with a bank that is held from the beginning
 *   -DBANKS=3 -DSTART=2 -DSLEEPER=0 -DTERMS=6                     5.3 million
 *   -DBANKS=3 -DSTART=2 -DSLEEPER=0 -DTERMS=7 -DVOTERS=4 -DDEATHS=0 -DCOMMITS=1   11.9 million   terms are won in that bank
 *   -DBANKS=3 -DSTART=2 -DSLEEPER=0 -DTERMS=6 -DDEATHS=0 -DCOMMITS=1 -DDAMAGE=1   17.6 million
 *   -DBANKS=4 -DSTART=3 -DSLEEPER=1 -DTERMS=7                     7.1 million
 * and with M = -DEXTENTS -DBANKS=3 -DT=2 -DSTART=4 -DTERMS=25 (the terms move)
 *   M -DDEATHS=0 -DCOMMITS=1                                      1.1 million
 *   M -DDEATHS=0 -DCOMMITS=1 -DLATE_NAMES=1                      12.6 million
 *   M -DDEATHS=0 -DCOMMITS=1 -DSLEEPER=0                         14.1 million
 */
#ifndef VOTERS
#define VOTERS 3
#endif
#ifndef BANKS
#define BANKS 2
#endif
#ifndef T
#define T 1
#endif
#ifndef TERMS
#define TERMS 3
#endif
#ifndef LIVES
#define LIVES 1
#endif
#ifndef COMMITS
#define COMMITS 2
#endif
#ifndef START
#define START 0
#endif
#ifndef DEATHS
#define DEATHS 1
#endif

/* Where a term stands. The first lap has the number 2, so that 1 is an older one; a damaged block is of no lap. */
#define SLOTS (BANKS * T)
#define FIRST_LAP 2
#ifdef EXTENTS
#define AREA(t) (((t) - 1) / (2 * SLOTS))   /* 0: the first banks; above: an extent */
#define LEFT_USE (BANKS - 1)
#else
#define AREA(t) 0
#endif
#define ALL_SLOTS ((AREA(TERMS) + 1) * SLOTS)
#define SLOT(t) (AREA(t) * SLOTS + ((t) - 1) % SLOTS)
#define LAP(t) (((t) - 1) / SLOTS + FIRST_LAP)
#define USE(t) (((t) - 1) / T)
#define FIRST(u) ((u) * T + 1)
#define LAST(u) ((u) * T + T)
#define LAST_USE USE(TERMS)
#define DAMAGED 0

/* X and Y: lap * 16 + who or what. */
#define MARK(l, v) ((l) * 16 + (v))
#define VOID 15
#ifdef NO_LAP
#define isPristine(b, l) ((b) % 16 == 0)
#else
#define isPristine(b, l) ((b) == MARK(l, 0))
#endif
#define isMark(b, l) ((b) / 16 == (l) && (b) % 16 != 0)

/* Records: lap * 1024 + number * 64 + 32 if it signs out + what it says of the next use. Number 0 is pristine. */
#define RECORD(l, n, out, next) ((l) * 1024 + (n) * 64 + (out) * 32 + (next))
#define LAP_OF(b) ((b) / 1024)
#define NUMBER(b) (((b) / 64) % 16)
#define NEXT(b) ((b) % 32)
#define NONE 0
#define READY 1
#define OPEN 2
#define PREPARED_BY(t) (OPEN + (t))
#ifdef NO_INTENT
#define SAID (next > OPEN -> NONE : next)
#else
#define SAID next
#endif

/* T6: where terms go on behind use u. With more than two banks a record says so in its plan, and who holds which bank. */
#if BANKS > 2
#define NEXT_USE (u + 1 < BANKS -> u + 1 : plan % 16)
#define HOLDER(b) ((plan >> (4 + 5 * ((b) % BANKS))) & 31)
#define HOLDS(b, t) ((t) << (4 + 5 * ((b) % BANKS)))
#define isHeldBy(t) (HOLDER(0) == (t) || HOLDER(1) == (t) || HOLDER(2) == (t) || HOLDER(3) == (t))
#define ASLEEP 31   /* the holder that SLEEPER speaks of */
#else
#define NEXT_USE (u + 1)
#endif

/* What the device holds, by slot; records by half * 2 + copy. */
byte x[ALL_SLOTS]; byte y[ALL_SLOTS];
short records[4 * ALL_SLOTS];
#define block(t, i) records[4 * SLOT(t) + (i)]
#if BANKS > 2
int plans[4 * ALL_SLOTS];
#define planOf(t, i) plans[4 * SLOT(t) + (i)]
#endif

/* Deaths that are confirmed, by term; 0 is the winner that HELD or SLEEPER speaks of. */
bool dead[TERMS + 1];

/* Ghost state, hidden from the protocol: the terms that were won, the record that each adopted, and the newest one acknowledged (term * 8 + number). */
bool won[TERMS + 1]; byte from[TERMS + 1]; byte acknowledged = 0;
byte begun = 0;
#ifdef UNREADABLE
byte unreadable = 0;
#endif

#define anyOf(c, is, a, b) (is(block(c, 0), a, b) || is(block(c, 1), a, b) || is(block(c, 2), a, b) || is(block(c, 3), a, b))
#define isRecord(b, l, n) (LAP_OF(b) == (l) && NUMBER(b) >= (n))
#define isAbove(b, l, unused) (LAP_OF(b) > (l))
#define isWhole(c, half) (LAP_OF(block(c, 2 * (half))) >= LAP(c) || LAP_OF(block(c, 2 * (half) + 1)) >= LAP(c))
#define isKept (acknowledged == 0 || (anyOf(acknowledged / 8, isRecord, LAP(acknowledged / 8), acknowledged % 8) \
  && isWhole(acknowledged / 8, 0) && isWhole(acknowledged / 8, 1)))

/* T2: has the winner that slot c had in lap l signed out? */
#define signs(b, l, n) (LAP_OF(b) == (l) && ((b) / 32) % 2 == 1 && NUMBER(b) <= (n))
#ifdef OUT_AT_ONCE
#define hasSignedOut(c, l) anyOf(c, signs, l, 15)
#else
#define hasSignedOut(c, l) (signs(block(c, 1), l, 15) || signs(block(c, 3), l, 15) || signs(block(c, 0), l, 1))
#endif

/* T3, T6: a slot that is used again says that its winner was over. */
#define isUsedAgain(t) anyOf(t, isAbove, LAP(t), 0)
#ifdef ONLY_NAMED
#define isOver(t) (dead[t] || hasSignedOut(t, LAP(t)))
#else
#define isOver(t) (dead[t] || hasSignedOut(t, LAP(t)) || isUsedAgain(t))
#endif

/* T5: is anything in the slot of term c of a newer lap; was it left out, or not prepared to its end? */
#define isLate(c) (x[SLOT(c)] / 16 > LAP(c) || y[SLOT(c)] / 16 > LAP(c) || isUsedAgain(c))
#define isOlder(b, l) (LAP_OF(b) != DAMAGED && LAP_OF(b) < (l))
#ifdef VOID_TELLS
#define isEmpty(c) (x[SLOT(c)] == MARK(LAP(c), VOID))
#elif defined(HALF_IS_DAMAGED)
#define isEmpty(c) (!isWhole(c, 0) && !isWhole(c, 1))
#elif defined(Y_TELLS)
#define isEmpty(c) ((!isWhole(c, 0) && !isWhole(c, 1)) || ((!isWhole(c, 0) || !isWhole(c, 1)) && y[SLOT(c)] == MARK(LAP(c), 0)))
#elif defined(DAMAGED_IS_EMPTY)
#define isBelow(b, l, unused) (LAP_OF(b) < (l))
#define isEmpty(c) anyOf(c, isBelow, LAP(c), 0)
#else
#define isEmpty(c) ((!isWhole(c, 0) || !isWhole(c, 1)) && !anyOf(c, isRecord, LAP(c), 1) \
  && (isOlder(block(c, 1), LAP(c)) || isOlder(block(c, 2), LAP(c)) || isOlder(block(c, 3), LAP(c))))
#endif

/* A write to record block i of its term by a winner. Where the other copy is damaged, a late one does not happen (see above). */
inline write(i, value) {
  atomic {
    !dead[term] && (LAP_OF(block(term, i)) <= LAP(term) || block(term, (i) ^ 1) != DAMAGED);
    block(term, i) = value;
#if BANKS > 2
    planOf(term, i) = plan;
#endif
    assert(isKept)
  }
}

/* newest = the record of term c with the highest number, or 0. */
inline findNewest(c) {
  newest = 0; i = 0;
  do
  :: i == 4 -> break
  :: else ->
     if
     :: isRecord(block(c, i), LAP(c), NUMBER(newest) + 1) ->
        newest = block(c, i);
#if BANKS > 2
        plan = planOf(c, i)
#endif
     :: else -> skip
     fi;
     i++
  od;
  i = 0
}

/* term = the first pristine one of use u, or 0. */
inline findPristine() {
  cursor = FIRST(u);
  do
  :: cursor > LAST(u) || cursor > TERMS || term != 0 -> break
  :: else ->
     if :: isPristine(x[SLOT(cursor)], LAP(cursor)) && isPristine(y[SLOT(cursor)], LAP(cursor)) -> term = cursor :: else -> cursor++ fi
  od
}

/* E7, T4: from the next term on, over the seam if the next use is ready. */
#ifdef NO_SEAM
#define isSeamCrossed false
#elif defined(CHECK_STAYS)
#define isSeamCrossed ((next == READY || next == OPEN) && AREA(FIRST(NEXT_USE)) == AREA(term))
#else
#define isSeamCrossed (next == READY || next == OPEN)
#endif
#ifdef CHECK_SKIPPED
#define after(c) ((c) + 1)
#else
#define after(c) ((c) == LAST(u) && isSeamCrossed -> FIRST(NEXT_USE) : (c) + 1)
#endif
inline check() {
  cursor = after(term); isDeposed = false;
#ifndef NO_CHECK
  do
  :: cursor > TERMS || (USE(cursor) >= BANKS && USE(cursor) > (isSeamCrossed -> NEXT_USE : u)) -> break
  :: else ->
     atomic {
       if
#ifdef NEWER_IS_PRISTINE
       :: y[SLOT(cursor)] / 16 > LAP(cursor) -> break
#endif
       :: !isPristine(y[SLOT(cursor)], LAP(cursor)) -> isDeposed = true; break
       :: else ->
          if
          :: isPristine(x[SLOT(cursor)], LAP(cursor)) -> break
          :: isMark(x[SLOT(cursor)], LAP(cursor)) -> cursor = after(cursor)
          :: else -> isDeposed = true; break
          fi
       fi
     }
  od;
#endif
  cursor = 0
}

/* T2: isFree = may the slot be used again for term c, of the next lap? */
inline judge(c) {
  newest = 0; i = 0;
  do
  :: i == 4 -> break
  :: else -> if :: LAP_OF(block(c, i)) > newest -> newest = LAP_OF(block(c, i)) :: else -> skip fi; i++
  od;
#ifdef OLD_IS_NOBODY
  if :: newest < LAP(c) -> newest = LAP(c) - 1 :: else -> skip fi;
#endif
  i = (newest < FIRST_LAP -> 0 : (newest - FIRST_LAP) * SLOTS + SLOT(c) % SLOTS + 1);   /* the term of that lap */
  if
  :: newest == LAP(c) -> isFree = true
  :: newest != LAP(c) && anyOf(c, isRecord, newest, 1) -> isFree = (dead[i] || hasSignedOut(c, newest))
  :: else ->
#if defined(OLD_IS_NOBODY) || defined(NOTHING_HIDDEN)
     isFree = true
#else
     isFree = (block(c, 0) == RECORD(newest, 0, 0, 0) || y[SLOT(c)] == MARK(newest, 0))
#endif
  fi;
#ifdef NO_NAMES
  isFree = true;
#endif
  newest = 0; i = 0
}

/* T3, T6: this server is to prepare the first use behind its own whose bank nobody holds. If there is none, next stays. */
#if BANKS > 2
inline begin() {
  i = 0;
  do
  :: i == BANKS -> break
  :: else ->
     k = HOLDER(i);
     if
#ifdef FORGOTTEN
     :: k != 0 && u >= BANKS -> plan = plan - HOLDS(i, k)
#else
     :: k == ASLEEP && dead[0] -> plan = plan - HOLDS(i, k)
     :: k != 0 && k != ASLEEP && isOver(k) -> plan = plan - HOLDS(i, k)
#endif
     :: else -> assert(k == 0 || k == ASLEEP || !isUsedAgain(k))
     fi;
     i++
  od;
#ifdef ONWARD
  i = (next == NONE -> u : NEXT_USE) + 1;
  do :: i % BANKS == u % BANKS || HOLDER(i) != 0 -> i++ :: else -> break od;
#else
  i = u + 1;
  do :: i < u + BANKS && (HOLDER(i) != 0 || (next != NONE && i == NEXT_USE)) -> i++ :: else -> break od;
#endif
  if
  :: i % BANKS != u % BANKS && i <= LAST_USE && AREA(FIRST(i)) == AREA(term) ->
     plan = plan - plan % 16 + i + (next == NONE -> 0 : HOLDS(NEXT_USE, next - OPEN));
     next = PREPARED_BY(term)
  :: else -> skip
  fi;
  i = 0; k = 0
}
#else
#define begin() next = PREPARED_BY(term)
#endif

/* E5, T7: the term below c that may have a record. */
#ifdef EXTENTS
#define before(c) (AREA(c) > AREA((c) - 1) -> LAST(LEFT_USE) : (c) - 1)
#else
#define before(c) ((c) - 1)
#endif

#ifdef EXTENTS
/* T7: the first use in the extent of a server. */
#ifdef NO_GRANT
#define OWN_EXTENT (2 * BANKS)
#else
#define OWN_EXTENT (2 * BANKS * (term - FIRST(LEFT_USE) + 1))
#endif

/* A process that knows only the first banks finds the extent, at any time. */
proctype newcomer() {
  byte cursor; byte i; short newest; int plan;
  do
  :: d_step {
       AREA(acknowledged / 8) > 0;
       cursor = LAST(LEFT_USE);
       do :: cursor < FIRST(LEFT_USE) || newest != 0 -> break :: else -> findNewest(cursor); cursor-- od;
       assert((NEXT(newest) == READY || NEXT(newest) == OPEN) && AREA(FIRST(plan % 16)) == AREA(acknowledged / 8));
       cursor = 0; newest = 0; plan = 0
     }
  od
}

/* Writes the same to `count` blocks of the device. */
#define fill(blocks, first, count, value) \
  d_step { !dead[term]; do :: i < (count) -> blocks[(first) + i] = value; i++ :: else -> break od; i = 0; assert(isKept) }
#endif

/* A process that finds a newer lap is late: a later term must have been won. */
inline assertLate() {
  i = TERMS;
  do :: i > term && !won[i] -> i-- :: else -> break od;
  assert(i > term);
  i = 0
}

proctype voter(byte me) {
  byte lives = LIVES;
  byte term; byte u; byte cursor; byte next; byte number; byte i; byte k;
  bool isDeposed; bool isFree; bool isAnyFree;
  short newest;   /* a record, or a lap */
#if BANKS > 2
  int plan;
#endif
#ifdef NAMES_FIRST
  bool wasFree;
#endif

walk:
  /* E1, T4: in the use that others have come to, or in the next one if that is open. */
  atomic {
    begun + 1 >= me;
    d_step {
      cursor = TERMS;
      do
      :: cursor == 0 -> break
      :: else ->
         if
         :: isMark(y[SLOT(cursor)], LAP(cursor)) || (isMark(x[SLOT(cursor)], LAP(cursor)) && x[SLOT(cursor)] % 16 != VOID) -> break
         :: else -> cursor--
         fi
      od;
      u = (cursor == 0 -> 0 : USE(cursor));
      findPristine();
      if
      :: term == 0 && u < LAST_USE ->
         cursor = LAST(u);
         do
         :: cursor < FIRST(u) || newest != 0 -> break
         :: else -> findNewest(cursor); cursor--
         od;
         next = (u + 1 < BANKS -> OPEN : NEXT(newest));
#ifdef ONE_STEP
         if :: next == READY -> next = OPEN :: else -> skip fi;
#endif
#ifdef ENTER_READY
         if :: next == READY && AREA(FIRST(NEXT_USE)) > 0 -> next = OPEN :: else -> skip fi;
#endif
#ifdef EARLY
         if :: next != NONE -> next = OPEN :: else -> skip fi;
#endif
#ifdef NO_SKIP
         if :: next == OPEN -> u++; findPristine() :: else -> skip fi
#else
         if :: next == OPEN -> u = NEXT_USE; findPristine() :: else -> skip fi
#endif
      :: else -> skip
      fi;
      cursor = 0; next = 0; newest = 0;
#if BANKS > 2
      plan = 0
#endif
    }
    if
    :: term == 0 -> u = 0; goto walk   /* none now; later, perhaps */
#ifdef UNREADABLE
    :: term != 0 && unreadable < UNREADABLE -> x[SLOT(term)] = MARK(LAP(term), VOID); unreadable++; term = 0; u = 0; goto walk
#endif
    :: term != 0 -> if :: begun < me -> begun = me :: else -> skip fi
    fi
  }
#ifdef NAMES_FIRST
  d_step { if :: u < LAST_USE -> judge(FIRST(u + 1)) :: else -> skip fi; wasFree = isFree; isFree = false }
#endif

  /* E3, E4: the splitter and the announcement. */
  x[SLOT(term)] = MARK(LAP(term), me);
#ifndef NO_SPLITTER
  if :: !isPristine(y[SLOT(term)], LAP(term)) -> goto again :: else -> skip fi;
#endif
  y[SLOT(term)] = MARK(LAP(term), 1);
  if :: x[SLOT(term)] != MARK(LAP(term), me) -> goto again :: else -> skip fi;
  d_step { assert(!won[term]); won[term] = true }

  /* E5: the newest record, in this use or the one that terms came from. */
  cursor = before(term);
  do
  :: cursor == 0 || (BANKS == 2 && USE(cursor) + 1 < u) -> assert(u < BANKS); break   /* only a new volume has none */
  :: else ->
     atomic {
       if
       :: isLate(cursor) -> d_step { assertLate() }; goto again
       :: !isLate(cursor) && isEmpty(cursor) -> cursor = before(cursor)
       :: else ->
          assert(isWhole(cursor, 0) && isWhole(cursor, 1));   /* ERR_HOLDFAST_RECORD_CORRUPT */
          d_step { findNewest(cursor) }
          if
          :: newest == 0 -> cursor = before(cursor)
          :: else -> next = (USE(cursor) == u -> NEXT(newest) : NONE); from[term] = cursor * 8 + NUMBER(newest); break
          fi
       fi
     }
  od;
  atomic {
    newest = 0; cursor = 0;
    if
    :: u + 1 < BANKS -> next = OPEN
    :: u + 1 >= BANKS && u < LAST_USE && next == NONE -> begin()
    :: else -> skip
    fi
  }

serve:
  /* E6, T1: one record. */
  number++; k = (number % 2 == 1 -> 0 : 2);
  write(k, RECORD(LAP(term), number, 0, SAID));
#ifdef BOTH_FIRST
  write(k + 1, RECORD(LAP(term), number, 0, SAID));
#endif
#ifndef NO_LOOK
  if
  :: number == 1 ->
     check();
     if
#ifdef OUT_TWICE
     :: isDeposed -> goto leave
#else
     :: isDeposed -> write(0, RECORD(LAP(term), 1, 1, SAID)); goto again
#endif
     :: else -> skip
     fi
  :: else -> skip
  fi;
#endif
#ifndef BOTH_FIRST
  write(k + 1, RECORD(LAP(term), number, 0, SAID));
#endif
  check();
  if :: isDeposed -> goto leave :: else -> skip fi;
  d_step {
    /* Acknowledged. Of it and the newest one before, one must come from the other. */
    if
    :: acknowledged / 8 > term -> i = term * 8 + number; k = acknowledged
    :: else -> i = acknowledged; k = term * 8 + number
    fi;
    do :: k / 8 > i / 8 -> k = from[k / 8] :: else -> break od;
    assert(i / 8 == k / 8 && i <= k);
#ifdef COVER_HOLDER
    assert(term != COVER || number < COVER_NUMBER || !isHeldBy(COVER_HOLDER));
#elif defined(COVER)
    assert(term != COVER || number < COVER_NUMBER);
#endif
    if :: term * 8 + number > acknowledged -> acknowledged = term * 8 + number :: else -> skip fi;
    i = 0; k = 0
  }
  if
#ifdef EXTENTS
  /* T7: the commit before has given it the extent. */
  :: u == LEFT_USE && next != READY && next != OPEN && OWN_EXTENT <= LAST_USE ->
     cursor = FIRST(OWN_EXTENT);
     fill(x, SLOT(cursor), SLOTS, MARK(LAP(cursor), 0));
     fill(y, SLOT(cursor), SLOTS, MARK(LAP(cursor), 0));
#ifndef READY_UNWRITTEN
     fill(records, 4 * SLOT(cursor), 4 * SLOTS, RECORD(LAP(cursor), 0, 0, 0));
#endif
     cursor = 0; plan = OWN_EXTENT; next = READY; goto serve
#ifdef WAY_REUSED
  :: AREA(term) > 0 -> fill(records, 4 * SLOT(FIRST(LEFT_USE)), 4 * T, RECORD(FIRST_LAP + 1, 0, 0, 0)); goto leave
#endif
#endif
  :: next == PREPARED_BY(term) -> skip
  :: next == READY -> next = OPEN; goto serve
  :: next > OPEN && next != PREPARED_BY(term) ->
     /* T3: the server of an earlier term prepares, or did. */
     if
#ifdef NO_HEIR
     :: true -> next = PREPARED_BY(term); goto serve
#else
     :: isOver(next - OPEN) -> next = PREPARED_BY(term); goto serve
#endif
#if BANKS > 2 && !defined(NO_HEIR)
     :: else ->
        d_step { begin() }
        if :: next == PREPARED_BY(term) -> goto serve :: else -> goto leave fi
#else
     :: true -> goto leave
#endif
     fi
  :: (next == NONE || next == OPEN) && number < COMMITS -> goto serve
  :: (next == NONE || next == OPEN) && number >= COMMITS -> goto leave
  fi;

prepare:
  cursor = FIRST(NEXT_USE); isAnyFree = false;
  do
  :: cursor > LAST(NEXT_USE) -> break
  :: else ->
     d_step {
       judge(cursor);
#ifdef NAMES_FIRST
       isFree = wasFree
#endif
     }
     atomic { !dead[term]; x[SLOT(cursor)] = MARK(LAP(cursor), (isFree -> 0 : VOID)) }
#ifdef OUT_EARLY
     if
     :: true -> skip
     :: true ->
        block(term, 2) = RECORD(LAP(term), 2, 1, next); block(term, 3) = RECORD(LAP(term), 2, 1, next);
        y[SLOT(cursor)] = MARK(LAP(cursor), 0); goto again
     fi;
#endif
     atomic { !dead[term]; y[SLOT(cursor)] = MARK(LAP(cursor), 0) }
     if
     :: isFree ->
        atomic { !dead[term]; block(cursor, 0) = RECORD(LAP(cursor), 0, 0, 0); assert(isKept) }
        atomic { !dead[term]; block(cursor, 1) = RECORD(LAP(cursor), 0, 0, 0); assert(isKept) }
        atomic { !dead[term]; block(cursor, 2) = RECORD(LAP(cursor), 0, 0, 0); block(cursor, 3) = RECORD(LAP(cursor), 0, 0, 0); assert(isKept) }
        isAnyFree = true; isFree = false
     :: else -> skip
     fi;
     cursor++
  od;
  if :: !isAnyFree -> goto prepare :: else -> skip fi;
  cursor = 0; isAnyFree = false; next = READY; goto serve;

leave:
  number++; k = (number % 2 == 1 -> 0 : 2);
  write(k, RECORD(LAP(term), number, 1, SAID));
  write(k + 1, RECORD(LAP(term), number, 1, SAID));
again:
  atomic {
    term = 0; u = 0; cursor = 0; next = 0; number = 0; i = 0; k = 0; newest = 0;
    isDeposed = false; isFree = false; isAnyFree = false;
#if BANKS > 2
    plan = 0;
#endif
    lives--;
    if :: lives > 0 -> goto walk :: else -> skip fi
  }
}

/* i = any number below n for which this is so. */
inline choose(n, isSo) {
  i = 0;
  do :: i < (n) - 1 -> i++ :: isSo -> break od
}

proctype deaths() {
  byte left = DEATHS; byte i;
  do
  :: left == 0 -> break
  :: else -> atomic { choose(TERMS + 1, (won[i] && !dead[i])); dead[i] = true; left--; i = 0 }
  od
}

#ifdef LATE_MARKS
proctype lateMarks() {
  byte left = LATE_MARKS; byte i;
  do
  :: left == 0 -> break
  :: else -> atomic { choose(SLOTS, true); if :: x[i] = MARK(1, 1) :: y[i] = MARK(1, 1) fi; left--; i = 0 }
  od
}
#endif

#ifdef LATE_NAMES
proctype lateNames() {
  byte left = LATE_NAMES; byte i;
  do
  :: left == 0 -> break
  :: else ->
     atomic { choose(SLOTS, (records[4 * i + 1] != DAMAGED)); records[4 * i] = RECORD(1, 1, 0, 0); left--; i = 0; assert(isKept) }
  od
}
#endif

#ifdef DAMAGE
proctype damage() {
  byte left = DAMAGE; byte i;
  do
  :: left == 0 -> break
  :: else ->
     atomic {
       choose(4 * ALL_SLOTS, (i % 4 == 0 || (records[i ^ 1] != DAMAGED && LAP_OF(records[i ^ 1]) >= LAP_OF(records[i]))));
       if
       :: i % 4 == 0 -> x[i / 4] = DAMAGED
       :: i % 4 == 0 -> y[i / 4] = DAMAGED
       :: records[i ^ 1] != DAMAGED && LAP_OF(records[i ^ 1]) >= LAP_OF(records[i]) -> records[i] = DAMAGED
       fi;
       left--; i = 0; assert(isKept)
     }
  od
}
#endif

#define SAID_FIRST(t) (USE(t) < BANKS - 1 -> OPEN : NONE)
#ifdef SLEEPER
#define FIRST_PLAN HOLDS(SLEEPER, ASLEEP)
#else
#define FIRST_PLAN 0
#endif

#ifdef HELD
#define heldBlock(i) records[4 * (T - 1) + (i)]
proctype held() {
  atomic { !dead[0]; heldBlock(2) = RECORD(1, 2, 0, OPEN); assert(isKept) }
  atomic { !dead[0]; heldBlock(3) = RECORD(1, 2, 0, OPEN); assert(isKept) }
  atomic { !dead[0]; heldBlock(0) = RECORD(1, 3, 1, OPEN); assert(isKept) }
  atomic { !dead[0]; heldBlock(1) = RECORD(1, 3, 1, OPEN); assert(isKept) }
}
#endif

#ifdef SLEEPER
/* It prepares the first use behind the first lap that stands in its bank, copy by copy as the code does. */
proctype sleeper() {
  byte i;
  i = FIRST(BANKS + SLEEPER);
  do
  :: i > LAST(BANKS + SLEEPER) -> break
  :: else ->
     atomic { !dead[0]; x[SLOT(i)] = MARK(LAP(i), 0) }
     atomic { !dead[0]; y[SLOT(i)] = MARK(LAP(i), 0) }
     atomic { !dead[0]; if :: block(i, 0) = RECORD(LAP(i), 0, 0, 0) :: block(i, 2) = RECORD(LAP(i), 0, 0, 0) fi; assert(isKept) }
     atomic { !dead[0]; block(i, 0) = RECORD(LAP(i), 0, 0, 0); block(i, 2) = RECORD(LAP(i), 0, 0, 0); assert(isKept) }
     atomic { !dead[0]; block(i, 1) = RECORD(LAP(i), 0, 0, 0); block(i, 3) = RECORD(LAP(i), 0, 0, 0); assert(isKept) }
     i++
  od;
  atomic { i = 0; dead[0] = true }
}
#endif

init {
  byte i;
  atomic {
    do
    :: i == SLOTS -> break
    :: else ->
       x[i] = MARK(FIRST_LAP, 0); y[i] = MARK(FIRST_LAP, 0);
       records[4 * i] = RECORD(FIRST_LAP, 0, 0, 0); records[4 * i + 1] = RECORD(FIRST_LAP, 0, 0, 0);
       records[4 * i + 2] = RECORD(FIRST_LAP, 0, 0, 0); records[4 * i + 3] = RECORD(FIRST_LAP, 0, 0, 0);
       i++
    od;
    i = 1;
    do
    :: i > START -> break
    :: else ->
       x[SLOT(i)] = MARK(FIRST_LAP, 1); y[SLOT(i)] = MARK(FIRST_LAP, 1);
       block(i, 0) = RECORD(FIRST_LAP, 1, 0, SAID_FIRST(i)); block(i, 1) = RECORD(FIRST_LAP, 1, 0, SAID_FIRST(i));
       block(i, 2) = RECORD(FIRST_LAP, 2, 1, SAID_FIRST(i)); block(i, 3) = RECORD(FIRST_LAP, 2, 1, SAID_FIRST(i));
#if BANKS > 2
       planOf(i, 2) = FIRST_PLAN; planOf(i, 3) = FIRST_PLAN;
#endif
       won[i] = true; from[i] = (i == 1 -> 0 : (i - 1) * 8 + 2); acknowledged = i * 8 + 1;
       i++
    od;
#ifdef HELD
    x[T - 1] = MARK(FIRST_LAP, VOID); won[0] = true;
    heldBlock(0) = RECORD(1, 1, 0, OPEN); heldBlock(1) = RECORD(1, 1, 0, OPEN);
    heldBlock(2) = RECORD(1, 0, 0, 0); heldBlock(3) = RECORD(1, 0, 0, 0);
    run held();
#endif
    i = 1;
    do :: i > VOTERS -> break :: else -> run voter(i); i++ od;
    run deaths();
#ifdef EXTENTS
    run newcomer();
#endif
#ifdef SLEEPER
    won[0] = true;
    run sleeper();
#endif
#ifdef LATE_MARKS
    run lateMarks();
#endif
#ifdef LATE_NAMES
    run lateNames();
#endif
#ifdef DAMAGE
    run damage();
#endif
    i = 0
  }
}
