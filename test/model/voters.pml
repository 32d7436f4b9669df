/*
 * The register of one task as its voters keep it (docs/protocol.md), for the models beside this
 * file, which set the bounds EPOCHS, ballots(epoch), ATTEMPTS, EDITS and RETRIES. The task must not
 * run twice, unless it is retried after an attempt that has ended.
 *
 * Messages are not modelled one by one: what a ballot asks reaches each voter at any time, in any
 * order, or never, and so do the answers. That covers loss, repetition and delay, Creates that come
 * late, and every crash of a proposer, since a ballot may end at any step.
 */
#ifndef AMENDS
#define AMENDS 0                    /* whether a claimed task may be edited, too */
#endif
#define VOTERS 3
#define MAJORITY 2
#define FAST 1                      /* 0 stands for the value that an epoch starts from */

/* A value: its phase, how many attempts there were, who has the last one, three marks, its
 * revision and the ballot that made it; of a claim also the revision that its node has read. */
#define OPEN 1
#define CLAIMED 2
#define DONE 3
#define CANCELLED 4
#define STOP 64                     /* a cancel was decided while it was claimed */
#define MOVED 128                   /* this epoch is over; the next one starts from the rest of it */
#define RETRIED 256                 /* an attempt has ended, and was not to be the last */
#define phase(v) (v & 7)
#define attempt(v) ((v >> 3) & 3)
#define owner(v) ((v >> 5) & 1)
#define revision(v) ((v >> 9) & 3)
#define content(v) ((v >> 11) & 7)
#define planned(v) (v >> 14)
#define kept(v) (v & (RETRIED | (31 << 9)))
#define as(phase, v) (phase | (v & ~7))
#define claim(v, node, r) (CLAIMED | kept(v) | ((attempt(v) + 1) << 3) | (node << 5) | (r << 14))
#define reopened(v) (OPEN | kept(v) | (attempt(v) << 3))
#define edited(v, b) ((v & 511) | ((revision(v) + 1) << 9) | (b << 11))
#define amended(v, r, b) ((v & ~(31 << 9)) | ((r + 1) << 9) | (b << 11))

#define node(b) (b & 1)             /* two nodes take turns with the ballots */

typedef Voter {
  byte promised;
  byte accepted                     /* the ballot of its last vote */
}
typedef Ballot {
  byte promises;                    /* those that its proposer heard of, */
  byte highest;                     /* and the greatest ballot that was voted for in them */
  unsigned value : 16;              /* 0 until it asks for votes */
  byte votes
}
typedef Epoch {
  Voter voter[VOTERS];
  Ballot ballot[ballots(0) + 1];
  unsigned last : 16;               /* the closed or moved value that was decided, */
  byte lastAt                       /* and the least ballot that it was decided at */
}
Epoch epoch[EPOCHS];

#define NOBODY 2
byte claimant[ATTEMPTS + 1] = NOBODY;   /* whose claim of that attempt was decided */
bool started[ATTEMPTS + 1];
bool voided[ATTEMPTS + 1];          /* its owner's journal says that it never starts */
byte starts;
byte retries;                       /* attempts that their owners saw fail */
bool told;                          /* a user was told that the task never starts */

byte spec[EDITS + 1];               /* the content that was decided for that revision */
byte newest[ATTEMPTS + 1];          /* the last revision that was decided before that attempt, */
byte runs[ATTEMPTS + 1];            /* and the one that its owner runs */

/* A node may have read any revision that was decided, however old. Revisions and attempts are
 * spelled out below, up to 2. */
#define isRead(r) (r == 0 || (r <= EDITS && spec[r] != 0))
#define mayClaim(v, r) \
  phase(v) == OPEN && !(v & MOVED) && attempt(v) < ATTEMPTS && isRead(r) && revision(v) == r

#define mayAmend(v, r) \
  AMENDS && phase(v) == CLAIMED && !(v & (MOVED | STOP)) && r < EDITS && \
  isRead(r) && r == revision(v)

#define its epoch[e].voter[a]
#define asked epoch[e].ballot[b]

/* I12 for attempt `n`, also where an edit comes to its majority after the claim did. */
inline revise(n) {
  if
  :: attempt(v) < n && revision(v) > newest[n] -> newest[n] = revision(v)
  :: else
  fi;
  assert(claimant[n] == NOBODY || runs[n] == newest[n])
}

/* Ballot `b` has a majority for `v`. Nothing follows a closed or moved value but the same again; an
 * earlier ballot may yet come to its majority, which changes nothing. */
inline decide() {
  if
  :: (v & MOVED) || phase(v) >= DONE ->
    assert(epoch[e].last == 0 || epoch[e].last == v);
    epoch[e].last = v;
    if
    :: epoch[e].lastAt == 0 || b < epoch[e].lastAt -> epoch[e].lastAt = b
    :: else
    fi;
    if
    :: v & MOVED -> epoch[e + 1].ballot[0].value = v & ~MOVED
    :: else -> told = told || (phase(v) == CANCELLED && !(v & RETRIED))
    fi;
    assert(!told || starts == 0)
  :: else ->
    assert(epoch[e].last == 0 || b < epoch[e].lastAt);
    if
    :: phase(v) == CLAIMED ->
      assert(claimant[attempt(v)] == NOBODY || claimant[attempt(v)] == owner(v));
      claimant[attempt(v)] = owner(v);
      runs[attempt(v)] = planned(v)
    :: else
    fi
  fi;
  /* I37: a revision has one content, and an end has the last revision. */
  assert(epoch[e].last == 0 || revision(v) <= revision(epoch[e].last));
  assert(epoch[e].last != v || revision(v) == EDITS || spec[revision(v) + 1] == 0 || v & MOVED);
  assert(spec[revision(v)] == 0 || spec[revision(v)] == content(v));
  spec[revision(v)] = content(v);
  revise(1);
  revise(2)
}

/* What the node of ballot `b` makes of the value that stands. */
inline change() {
  if
  :: true                           /* it is decided again as it is */
  :: mayClaim(v, 0) -> v = claim(v, node(b), 0)
  :: mayClaim(v, 1) -> v = claim(v, node(b), 1)
  :: mayClaim(v, 2) -> v = claim(v, node(b), 2)
  :: phase(v) == OPEN && !(v & MOVED) && revision(v) < EDITS && isRead(revision(v)) ->
    v = edited(v, b)
  :: phase(v) == OPEN && !(v & MOVED) -> v = as(CANCELLED, v)
  :: mayAmend(v, 0) -> v = amended(v, 0, b)
  :: mayAmend(v, 1) -> v = amended(v, 1, b)
  :: phase(v) == CLAIMED && !(v & MOVED) -> v = v | STOP
  :: phase(v) == CLAIMED && !(v & MOVED) && owner(v) == node(b) && started[attempt(v)] ->
    v = as(DONE, v)
  :: phase(v) == CLAIMED && !(v & MOVED) && owner(v) == node(b) && started[attempt(v)] &&
     attempt(v) <= RETRIES ->
    retries = attempt(v);
    v = RETRIED | ((v & STOP) -> as(CANCELLED, v) : reopened(v))
  :: phase(v) == CLAIMED && !(v & MOVED) && owner(v) == node(b) && voided[attempt(v)] ->
    v = ((v & STOP) -> as(CANCELLED, v) : reopened(v))
  :: phase(v) <= CLAIMED && !(v & MOVED) && e + 1 < EPOCHS -> v = v | MOVED
  fi
}

/* All that ballot `b` asks of voter `a` at epoch `e`. */
proctype Way(byte e, b, a) {
  unsigned v : 16;
end:
  do
  :: atomic {
      b > FAST && epoch[e].ballot[0].value != 0 && b > its.promised ->
      its.promised = b;
      if
      :: asked.promises < MAJORITY ->
        asked.promises++;
        if
        :: its.accepted > asked.highest -> asked.highest = its.accepted
        :: else
        fi;
        if
        :: asked.promises == MAJORITY ->
          v = epoch[e].ballot[asked.highest].value;
          change();
          asked.value = v;
          v = 0
        :: else
        fi
      :: true                       /* the promise is lost */
      fi
    }
  :: atomic {
      asked.value != 0 && b >= its.promised && its.accepted != b ->
      its.promised = b;
      its.accepted = b;
      asked.votes++;
      if
      :: asked.votes == MAJORITY -> v = asked.value; decide(); v = 0
      :: else
      fi
    }
  od
}

/* The owner of attempt `n` starts it once, or writes down that it never will. */
proctype Owner(byte n) {
end:
  atomic {
    claimant[n] != NOBODY ->
    if
    :: started[n] = true; starts++; assert(starts <= 1 + retries && !told)
    :: voided[n] = true
    fi
  }
}

init {
  byte e, b, a;
  atomic {
    epoch[0].ballot[0].value = OPEN;
    epoch[0].ballot[FAST].value = claim(OPEN, node(FAST), 0);
    for (e : 0 .. EPOCHS - 1) {
      for (b : FAST .. ballots(e)) {
        for (a : 0 .. VOTERS - 1) { run Way(e, b, a) }
      }
    }
    for (a : 1 .. ATTEMPTS) { run Owner(a) }
    e = 0; b = 0; a = 0
  }
}
