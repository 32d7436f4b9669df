/*
 * One epoch: a fast claim, and three ballots in which two nodes claim, cancel, void, release, end
 * and repeat, all at once.
 */
#define EPOCHS 1
#define ballots(epoch) 4
#define ATTEMPTS 2
#define EDITS 0
#define RETRIES 0
#include "voters.pml"
