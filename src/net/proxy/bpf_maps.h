/* Shared between embedded/bpf/services.bpf.c and ebpf_dataplane.cc: what stands in the maps.
 * Addresses and ports are in network byte order. Structs have no padding that is not named. */
#ifndef SKERRY_PROXY_BPF_MAPS_H
#define SKERRY_PROXY_BPF_MAPS_H

#include <linux/types.h>

/* In the names of the pinned maps but `namespaces`; another one whenever a struct below changes. */
#define SKERRY_MAP_LAYOUT "2"

#define SKERRY_MAX_SERVICES 16384 /* addresses and ports */
#define SKERRY_MAX_BACKENDS 65536
#define SKERRY_MAX_SOCKETS 16384 /* UDP and getpeername: what a socket thinks it talks to */
#define SKERRY_MAX_CLIENTS 8192  /* session affinity */
#define SKERRY_MAX_NAMESPACES 2048
#define SKERRY_MAX_SILENT 4096 /* backends that did not answer */
#define SKERRY_SILENT_S 30     /* for so long others are preferred to one */

/* Of both families: IPv4 as ::ffff:a.b.c.d. */
struct map_address {
  __u32 word[4];
};

struct service_key {
  struct map_address ip;
  __u16 port;
  __u8 protocol; /* IPPROTO_TCP, IPPROTO_UDP */
  __u8 pad;
};

/* A change of backends writes them under a new id, then swaps the id here. */
struct service_value {
  __u32 id;
  __u32 count;      /* 0: nobody is there, connecting is refused */
  __u32 affinity_s; /* 0: none */
};

struct backend_key {
  __u32 id;
  __u32 slot; /* 0 .. count-1 */
};

struct backend_value {
  struct map_address ip;
  __u16 port;
  __u16 pad;
};

struct socket_key {
  __u64 cookie;
  struct backend_value backend;
  __u32 pad;
};

struct client_key {
  __u64 netns; /* a pod is its network namespace */
  struct service_key service;
  __u32 pad;
};

struct client_value {
  __u64 seen_ns; /* CLOCK_MONOTONIC */
  struct backend_value backend;
  __u32 pad;
};

#endif
