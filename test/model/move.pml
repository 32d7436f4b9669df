/*
 * A task that moves to other voters while two nodes claim it and cancel it: what the old voters
 * decide late, and what the new ones decide, must be one history. In the second epoch one ballot is
 * enough, since register.pml has many of them compete.
 */
#define EPOCHS 2
#define ballots(epoch) (3 - epoch)
#define ATTEMPTS 2
#define EDITS 0
#define RETRIES 0
#include "voters.pml"
