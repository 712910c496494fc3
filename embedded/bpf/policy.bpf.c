/* Network policies: judges each packet by its connection's ends and port, as net/policy/connection_table.cc does.
 *
 * It hangs on netfilter's hooks (Linux 6.4) and reads the kernel's own record of the connection. So it sees the pod behind
 * a Service and the client behind a masquerade, fragments put together, and ICMP errors as part of what they are about.
 * It keeps nothing itself. */
#include <linux/bpf.h>
#include <linux/in.h>
#include <bpf/bpf_helpers.h>
#include <bpf/bpf_endian.h>

#include "net/policy/bpf_rows.h"

/* What is needed of the kernel's types; where it lies is looked up when the program is loaded. */
#pragma clang attribute push(__attribute__((preserve_access_index)), apply_to = record)
union nf_inet_addr {
  __u32 all[4];
};
union nf_conntrack_man_proto {
  __u16 all;
};
struct nf_conntrack_man {
  union nf_inet_addr u3;
  union nf_conntrack_man_proto u;
};
struct nf_conntrack_tuple {
  struct nf_conntrack_man src;
  struct {
    __u8 protonum;
  } dst;
};
struct nf_conntrack_tuple_hash {
  struct nf_conntrack_tuple tuple;
};
struct nf_conn {
  struct nf_conntrack_tuple_hash tuplehash[2]; /* as it was begun, as it is answered */
};
struct sk_buff {
  unsigned long _nfct;
  unsigned int len, data_len;
  unsigned char *data;
};
struct nf_hook_state {
  __u8 hook, pf;
};
struct bpf_nf_ctx {
  const struct nf_hook_state *state;
  struct sk_buff *skb;
};
#pragma clang attribute pop

enum { DROP, ACCEPT };
enum { IN, OUT };
enum { HOOK_FORWARD = 2, HOOK_OUTPUT = 3, FAMILY_IPV6 = 10 };
enum { STATE_BITS = 7, FIRST_STATE_OF_REPLIES = 3 }; /* in _nfct, beside the pointer */

/* A change puts another array here, so a packet meets one plan or the other. */
struct {
  __uint(type, BPF_MAP_TYPE_ARRAY_OF_MAPS);
  __uint(max_entries, 1);
  __type(key, __u32);
  __array(
      values, struct {
        __uint(type, BPF_MAP_TYPE_ARRAY);
        __uint(map_flags, BPF_F_INNER_MAP);
        __uint(max_entries, 1);
        __uint(key_size, sizeof(__u32));
        __uint(value_size, sizeof(struct plan_row));
      });
} plan SEC(".maps");

struct search {
  void *rows;
  struct plan_point point;
  struct plan_list list;
};

static long halve(__u32 round, struct search *s) {
  __u32 half = s->list.count / 2, middle = s->list.first + half;
  if (half == 0) return 1;
  const struct plan_row *row = bpf_map_lookup_elem(s->rows, &middle);
  if (!row) return 1;
  const struct plan_point *a = &row->from, *b = &s->point;
  if (a->bits != b->bits ? a->bits < b->bits : a->high != b->high ? a->high < b->high : a->low <= b->low)
    s->list.first = middle;
  s->list.count -= half;
  return 0;
}

static __always_inline void follow(struct search *s, __u32 at) {
  const struct plan_row *row = bpf_map_lookup_elem(s->rows, &at);
  s->list = row ? row->next : (struct plan_list){};
}

static __noinline void descend(struct search *s, const struct plan_point *point) {
  if (s->list.count == 0) return;
  s->point = *point;
  bpf_loop(32, halve, s, 0);
  follow(s, s->list.first);
}

static __always_inline int is_allowed(const struct search *s) { return s->list.count == 0 && s->list.first == 1; }

static __always_inline long read_address(struct plan_point *to, const void *from, int six) {
  __u64 words[2] = {};
  long failed = bpf_probe_read_kernel(words, six ? 16 : 4, from);
  if (six) *to = (struct plan_point){128, bpf_be64_to_cpu(words[0]), bpf_be64_to_cpu(words[1])};
  else *to = (struct plan_point){32, 0, bpf_be64_to_cpu(words[0]) >> 32};
  return failed;
}

static __always_inline int is_about_neighbours(const struct sk_buff *skb) {
  __u8 next = 0, type = 0;
  if (skb->len - skb->data_len <= 40) return 0;
  bpf_probe_read_kernel(&next, 1, skb->data + 6);
  bpf_probe_read_kernel(&type, 1, skb->data + 40);
  return next == 58 /* ICMPv6 */ && (type == 135 || type == 136);
}

/* A packet of no connection: not from or to a pod that is isolated that way. */
static __always_inline int judge_stray(struct search *s, const struct sk_buff *skb, int six, int forwarded) {
  if (six && is_about_neighbours(skb)) return ACCEPT;
  struct plan_point end;
  if (read_address(&end, skb->data + (six ? 8 : 12), six)) return DROP;
  follow(s, OUT);
  descend(s, &end);
  if (!is_allowed(s)) return DROP;
  if (!forwarded) return ACCEPT;
  if (read_address(&end, skb->data + (six ? 24 : 16), six)) return DROP;
  follow(s, IN);
  descend(s, &end);
  return is_allowed(s) ? ACCEPT : DROP;
}

static __always_inline int allows(struct search *s, __u32 direction, const struct plan_point *pod,
                                  const struct plan_point *peer, const struct plan_point *port) {
  follow(s, direction);
  descend(s, pod);
  descend(s, peer);
  descend(s, port);
  return is_allowed(s);
}

SEC("netfilter") int skerry_policy(struct bpf_nf_ctx *ctx) {
  const struct sk_buff *skb = ctx->skb;
  const int hook = ctx->state->hook, six = ctx->state->pf == FAMILY_IPV6;
  const unsigned long tracked = skb->_nfct;
  const struct nf_conn *connection = (void *)(tracked & ~(unsigned long)STATE_BITS);
  /* What the node itself begins is not judged. */
  if (hook == HOOK_OUTPUT && (!connection || (tracked & STATE_BITS) < FIRST_STATE_OF_REPLIES)) return ACCEPT;

  const __u32 zero = 0;
  struct search s = {.rows = bpf_map_lookup_elem(&plan, &zero)};
  if (!s.rows) return ACCEPT; /* somebody has deleted it; else the machine would be cut off */
  if (!connection) return judge_stray(&s, skb, six, hook == HOOK_FORWARD);

  struct plan_point client, server, port = {};
  __u16 number;
  __u8 protocol;
  if (read_address(&client, &connection->tuplehash[0].tuple.src.u3, six) ||
      read_address(&server, &connection->tuplehash[1].tuple.src.u3, six) ||
      bpf_probe_read_kernel(&number, sizeof number, &connection->tuplehash[1].tuple.src.u.all) ||
      bpf_probe_read_kernel(&protocol, sizeof protocol, &connection->tuplehash[0].tuple.dst.protonum))
    return DROP;
  /* A pod always reaches itself, also through a Service. */
  if (client.high == server.high && client.low == server.low) return ACCEPT;
  if (protocol == IPPROTO_TCP) port.low = bpf_ntohs(number);
  else if (protocol == IPPROTO_UDP) port.low = 1 << 16 | bpf_ntohs(number);
  else if (protocol == IPPROTO_SCTP) port.low = 2 << 16 | bpf_ntohs(number);
  else port.low = 3 << 16;

  if (!allows(&s, OUT, &client, &server, &port)) return DROP;
  return hook != HOOK_FORWARD || allows(&s, IN, &server, &client, &port) ? ACCEPT : DROP;
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";
