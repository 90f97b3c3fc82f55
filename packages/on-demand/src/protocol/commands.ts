/* The commands of the claims service. Each may be repeated, also at another server. */

/** Numbers of the commands. An answer is empty unless one is named. */
export const ClaimCommand = {
  /** {@link WaitRequest} → {@link WaitReply}. With ticket 0 it asks for prefetch, and is answered at once. */
  wait: 60,
  /** {@link WithdrawRequest} */
  withdraw: 61,
  /** {@link OfferRequest} → {@link OfferReply} */
  offer: 62,
  /** {@link FetchClaimId} → {@link RenewalReply} */
  renew: 63,
  /** {@link FetchClaimReport} */
  report: 64,
  /** {@link ObjectNotice}: the object is still being read. */
  used: 65,
  /** {@link ObjectNotice}: the object matches its digest. */
  verified: 66,
  /** {@link ObjectNotice}: the object contradicts its digest. */
  refuted: 67,
  /** {@link DamageNotice} */
  damaged: 68,
  /** {@link ActivityRequest} → {@link CacheActivity} */
  activity: 69,
} as const;
