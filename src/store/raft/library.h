// cowsql's raft, which decides who leads, what is sent to whom and what is committed. Its header is not C++, and it
// asserts what it is told: this is the part of it that Consensus uses, with its edges filed (library.c names them).
//
// It sees of entries only their terms, of members only who votes, and of snapshots only that one is needed. Times are
// milliseconds that never go back.
#pragma once

#include <stdbool.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

enum libraft_role { LIBRAFT_FOLLOWER = 1, LIBRAFT_CANDIDATE, LIBRAFT_LEADER };
enum libraft_type {
  LIBRAFT_APPEND = 1,
  LIBRAFT_APPEND_RESULT,
  LIBRAFT_VOTE,
  LIBRAFT_VOTE_RESULT,
  LIBRAFT_NEEDS_SNAPSHOT,
  LIBRAFT_STAND_NOW
};

// The fields are those of Message.
struct libraft_message {
  enum libraft_type type;
  uint64_t peer, term, index, log_term, commit, rejected;
  unsigned entries;
  bool pre_vote, disrupts, granted;
};

struct libraft_server {
  uint64_t id;
  bool votes;
};

struct libraft_start {
  uint64_t id, now, term, vote;
  unsigned seed, election_ms, heartbeat_ms;
  uint64_t base, base_term;  // what lies before the entries; 0: nothing, and there are none
  const uint64_t* terms;     // of the entries, which count as stored
  unsigned entries;
  const struct libraft_server* servers;
  unsigned server_count;
};

struct libraft_view {
  enum libraft_role role;
  uint64_t term, vote, leader, commit, last, transferee;
  uint64_t deadline;  // of one who does not lead: when it would stand
  // What the last step has done. New entries begin at `first_new` (0: none) and replace what was there.
  uint64_t first_new;
  unsigned messages;
};

struct libraft;

// Steps.
struct libraft* libraft_open(const struct libraft_start* start);
// The message is well-formed (message.h). False: it contradicts what is committed.
bool libraft_receive(struct libraft* raft, uint64_t now, const struct libraft_message* message, const uint64_t* terms);
void libraft_tick(struct libraft* raft, uint64_t now);
void libraft_stored(struct libraft* raft, uint64_t now, uint64_t index);
void libraft_cut(struct libraft* raft, uint64_t now, uint64_t index);
// These by a leader that has no transferee.
void libraft_submit(struct libraft* raft, uint64_t now, unsigned entries);
void libraft_submit_servers(struct libraft* raft, uint64_t now, const struct libraft_server* servers, unsigned count);
void libraft_transfer(struct libraft* raft, uint64_t now, uint64_t to);

struct libraft_view libraft_look(struct libraft* raft);
struct libraft_message libraft_sent(const struct libraft* raft, unsigned i);
uint64_t libraft_match(const struct libraft* raft, uint64_t id);  // 0 unless it leads
// Whether a leader sends to `id` without waiting for answers.
bool libraft_streams(struct libraft* raft, uint64_t id);
// Less was sent than it has asked for: it goes on from `next`.
void libraft_rewind(struct libraft* raft, uint64_t id, uint64_t next);
// The leader probes all followers again, as after its election.
void libraft_forget_progress(struct libraft* raft, uint64_t now);
void libraft_set_servers(struct libraft* raft, const struct libraft_server* servers, unsigned count);  // of a follower
void libraft_forget_leader(struct libraft* raft);
void libraft_stand_at(struct libraft* raft, uint64_t time);  // a candidate, again
void libraft_close(struct libraft* raft);

#ifdef __cplusplus
}
#endif
