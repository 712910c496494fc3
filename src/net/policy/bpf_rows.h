/* Shared between embedded/bpf/policy.bpf.c and rows.cc: a node's plan as one array.
 *
 * It is made of lists. Each cuts a line (of addresses, of ports) into pieces: its rows are in order, the first begins
 * at zero, and each tells what follows from its point on. Rows 0 and 1 lead, for the ways in and out, to the list of
 * the node's pods; a pod leads to a list of peers, a peer to a list of ports. A verdict may stand for any list. */
#ifndef SKERRY_POLICY_BPF_ROWS_H
#define SKERRY_POLICY_BPF_ROWS_H

#include <linux/types.h>

/* A number in the machine's byte order. */
struct plan_point {
  __u64 bits; /* of an address: 32 or 128. Of a port (spans.h): 0 */
  __u64 high, low;
};

struct plan_list {
  __u32 first;
  __u32 count; /* 0: a verdict, and `first` is 1 for "allowed" */
};

struct plan_row {
  struct plan_point from;
  struct plan_list next;
};

#endif
