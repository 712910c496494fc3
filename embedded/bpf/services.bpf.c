/* Service addresses at socket level: connect() and sendmsg() to a cluster IP go straight to a backend, answers and
 * getpeername() show the cluster IP again. Nothing is rewritten per packet.
 *
 * A backend whose node is cut off does not answer: when the first packet of a connection must be repeated, further
 * connections prefer the others for a while. Nobody has to tell, so it works on a node that is alone.
 *
 * Attached to the root of cgroup v2, so it sees every process of the machine; it acts only in the network namespaces
 * of this instance (the node's own and its pods'). Both families, and IPv4 through IPv6 sockets. */
#include <linux/bpf.h>
#include <linux/in.h>
#include <bpf/bpf_helpers.h>
#include <bpf/bpf_endian.h>

#include "net/proxy/bpf_maps.h"

struct {
  __uint(type, BPF_MAP_TYPE_HASH);
  __uint(map_flags, BPF_F_NO_PREALLOC);
  __uint(max_entries, SKERRY_MAX_NAMESPACES);
  __type(key, __u64);
  __type(value, __u8);
} namespaces SEC(".maps");

struct {
  __uint(type, BPF_MAP_TYPE_HASH);
  __uint(map_flags, BPF_F_NO_PREALLOC);
  __uint(max_entries, SKERRY_MAX_SERVICES);
  __type(key, struct service_key);
  __type(value, struct service_value);
} services SEC(".maps");

struct {
  __uint(type, BPF_MAP_TYPE_HASH);
  __uint(map_flags, BPF_F_NO_PREALLOC);
  __uint(max_entries, SKERRY_MAX_BACKENDS);
  __type(key, struct backend_key);
  __type(value, struct backend_value);
} backends SEC(".maps");

struct {
  __uint(type, BPF_MAP_TYPE_LRU_HASH);
  __uint(max_entries, SKERRY_MAX_SOCKETS);
  __type(key, struct socket_key);
  __type(value, struct service_key);
} sockets SEC(".maps");

struct {
  __uint(type, BPF_MAP_TYPE_LRU_HASH);
  __uint(max_entries, SKERRY_MAX_CLIENTS);
  __type(key, struct client_key);
  __type(value, struct client_value);
} clients SEC(".maps");

/* Until when (CLOCK_MONOTONIC, ns) a backend counts as out of reach. */
struct {
  __uint(type, BPF_MAP_TYPE_LRU_HASH);
  __uint(max_entries, SKERRY_MAX_SILENT);
  __type(key, struct backend_value);
  __type(value, __u64);
} silent SEC(".maps");

#define ALLOW 1

/* As if nothing listened there. */
static __always_inline int refuse(void) {
  bpf_set_retval(-111 /* ECONNREFUSED */);
  return 0;
}

/* Without branches, each of which the kernel would follow 64 times when it checks the program. */
static __always_inline int is_same(const struct backend_value *a, const struct backend_value *b) {
  __u32 differs = a->port ^ b->port;
#pragma unroll
  for (int i = 0; i < 4; ++i) {
    differs |= a->ip.word[i] ^ b->ip.word[i];
    asm volatile("" : "+r"(differs));
  }
  return differs == 0;
}

/* Still one of the service's backends? A removed one must not be kept by affinity. */
static __always_inline int is_backend(const struct service_value *service, const struct backend_value *wanted) {
  for (__u32 slot = 0; slot < 64; ++slot) {
    if (slot >= service->count) return 0;
    struct backend_key key = {.id = service->id, .slot = slot};
    struct backend_value *b = bpf_map_lookup_elem(&backends, &key);
    if (b && is_same(b, wanted)) return 1;
  }
  return service->count > 64; /* too many to look through: trust it */
}

static __always_inline int is_silent(const struct backend_value *backend, __u64 now) {
  __u64 *until = bpf_map_lookup_elem(&silent, backend);
  return until && now < *until;
}

/* Any of them, but one that answers if it is among the next eight. 0: there is none. */
static __always_inline int choose(const struct service_value *service, __u64 now, struct backend_value *chosen) {
  __u32 first = bpf_get_prandom_u32();
  for (__u32 i = 0; i < 8; ++i) {
    if (i >= service->count) break;
    struct backend_key key = {.id = service->id, .slot = (first + i) % service->count};
    struct backend_value *b = bpf_map_lookup_elem(&backends, &key);
    if (!b) continue;
    struct backend_value candidate = *b;
    if (!is_silent(&candidate, now)) {
      *chosen = candidate;
      return 1;
    }
    if (!chosen->port) *chosen = candidate;
  }
  return chosen->port != 0;
}

/* Finds where *to leads. Leaves it alone where it is no service of ours. */
static __always_inline int to_backend(struct bpf_sock_addr *ctx, struct backend_value *to, __u8 protocol) {
  struct service_key key = {.ip = to->ip, .port = to->port, .protocol = protocol};
  struct service_value *found = bpf_map_lookup_elem(&services, &key);
  if (!found) return ALLOW;
  __u64 netns = bpf_get_netns_cookie(ctx);
  if (!bpf_map_lookup_elem(&namespaces, &netns)) return ALLOW;
  struct service_value service = *found;
  if (service.count == 0) return refuse();

  struct backend_value chosen = {};
  struct client_key client = {.netns = netns, .service = key};
  __u64 now = bpf_ktime_get_ns();
  if (service.affinity_s) {
    struct client_value *known = bpf_map_lookup_elem(&clients, &client);
    if (known && now - known->seen_ns < service.affinity_s * 1000000000ULL) {
      struct backend_value kept = known->backend;
      if (is_backend(&service, &kept) && !is_silent(&kept, now)) chosen = kept;
    }
  }
  if (!chosen.port && !choose(&service, now, &chosen)) return refuse();
  if (service.affinity_s) {
    struct client_value seen = {.seen_ns = now, .backend = chosen};
    bpf_map_update_elem(&clients, &client, &seen, BPF_ANY);
  }
  struct socket_key socket = {.cookie = bpf_get_socket_cookie(ctx), .backend = chosen};
  bpf_map_update_elem(&sockets, &socket, &key, BPF_ANY);
  *to = chosen;
  return ALLOW;
}

static __always_inline int from_backend(struct bpf_sock_addr *ctx, struct backend_value *from) {
  struct socket_key key = {.cookie = bpf_get_socket_cookie(ctx), .backend = *from};
  struct service_key *service = bpf_map_lookup_elem(&sockets, &key);
  if (!service) return 0;
  from->ip = service->ip;
  from->port = service->port;
  return 1;
}

/* Volatile: the kernel wants a context read and written word by word, at offsets that it can see. */
static __always_inline struct backend_value peer_of(volatile struct bpf_sock_addr *ctx, int six) {
  struct backend_value peer = {.port = (__u16)ctx->user_port};
  if (six) {
#pragma unroll
    for (int i = 0; i < 4; ++i) peer.ip.word[i] = ctx->user_ip6[i];
  } else {
    peer.ip.word[2] = bpf_htonl(0xffff);
    peer.ip.word[3] = ctx->user_ip4;
  }
  return peer;
}

static __always_inline void set_peer(volatile struct bpf_sock_addr *ctx, int six, const struct backend_value *peer) {
  ctx->user_port = peer->port;
  if (six) {
#pragma unroll
    for (int i = 0; i < 4; ++i) ctx->user_ip6[i] = peer->ip.word[i];
  } else {
    ctx->user_ip4 = peer->ip.word[3];
  }
}

static __always_inline int forward(struct bpf_sock_addr *ctx, int six, __u8 protocol) {
  struct backend_value peer = peer_of(ctx, six);
  int verdict = to_backend(ctx, &peer, protocol);
  set_peer(ctx, six, &peer);
  return verdict;
}

static __always_inline int reverse(struct bpf_sock_addr *ctx, int six) {
  struct backend_value peer = peer_of(ctx, six);
  if (from_backend(ctx, &peer)) set_peer(ctx, six, &peer);
  return ALLOW;
}

SEC("cgroup/connect4") int connect4(struct bpf_sock_addr *ctx) { return forward(ctx, 0, (__u8)ctx->protocol); }
SEC("cgroup/sendmsg4") int sendmsg4(struct bpf_sock_addr *ctx) { return forward(ctx, 0, IPPROTO_UDP); }
SEC("cgroup/recvmsg4") int recvmsg4(struct bpf_sock_addr *ctx) { return reverse(ctx, 0); }
SEC("cgroup/getpeername4") int getpeername4(struct bpf_sock_addr *ctx) { return reverse(ctx, 0); }
SEC("cgroup/connect6") int connect6(struct bpf_sock_addr *ctx) { return forward(ctx, 1, (__u8)ctx->protocol); }
SEC("cgroup/sendmsg6") int sendmsg6(struct bpf_sock_addr *ctx) { return forward(ctx, 1, IPPROTO_UDP); }
SEC("cgroup/recvmsg6") int recvmsg6(struct bpf_sock_addr *ctx) { return reverse(ctx, 1); }
SEC("cgroup/getpeername6") int getpeername6(struct bpf_sock_addr *ctx) { return reverse(ctx, 1); }

static __always_inline struct backend_value remote_of(volatile struct bpf_sock_ops *ctx) {
  __u32 port = ctx->remote_port, four = ctx->remote_ip4;
  struct backend_value remote = {.port = bpf_htons((__u16)bpf_ntohl(port))};
#pragma unroll
  for (int i = 0; i < 4; ++i) remote.ip.word[i] = ctx->remote_ip6[i];
  if (ctx->family == 2 /* AF_INET */) remote.ip = (struct map_address){{0, 0, bpf_htonl(0xffff), four}};
  return remote;
}

/* Connections that were led to a backend: does it answer? */
SEC("sockops") int connecting(struct bpf_sock_ops *ctx) {
  struct backend_value backend = remote_of(ctx);
  struct socket_key key = {.backend = backend};
  switch (ctx->op) {
    case BPF_SOCK_OPS_TCP_CONNECT_CB:
      key.cookie = bpf_get_socket_cookie(ctx);
      if (bpf_map_lookup_elem(&sockets, &key)) bpf_sock_ops_cb_flags_set(ctx, BPF_SOCK_OPS_RTO_CB_FLAG);
      break;
    case BPF_SOCK_OPS_RTO_CB:
      if (ctx->state == BPF_TCP_SYN_SENT) {
        __u64 until = bpf_ktime_get_ns() + SKERRY_SILENT_S * 1000000000ULL;
        bpf_map_update_elem(&silent, &backend, &until, BPF_ANY);
      }
      break;
    case BPF_SOCK_OPS_ACTIVE_ESTABLISHED_CB:
      if (ctx->bpf_sock_ops_cb_flags & BPF_SOCK_OPS_RTO_CB_FLAG) {
        bpf_map_delete_elem(&silent, &backend);
        bpf_sock_ops_cb_flags_set(ctx, 0);
      }
      break;
  }
  return 1;
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";
