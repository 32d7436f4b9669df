/*
 * All of edit.pml, and the two edits may also come while an attempt is claimed, from either node.
 */
#define EPOCHS 1
#define ballots(epoch) 4
#define ATTEMPTS 2
#define EDITS 2
#define RETRIES 1
#define AMENDS 1
#include "voters.pml"
