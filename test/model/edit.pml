/*
 * All of register.pml, and the task may be edited twice, and retried once: nodes claim it by any
 * revision that they have read, before its first attempt and between the two.
 */
#define EPOCHS 1
#define ballots(epoch) 4
#define ATTEMPTS 2
#define EDITS 2
#define RETRIES 1
#include "voters.pml"
