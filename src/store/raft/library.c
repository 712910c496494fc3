// Written against the source of 0.22.1, whose fields it touches where a comment says why.
#include "store/raft/library.h"

#include <assert.h>
#include <limits.h>
#include <raft.h>
#include <stdio.h>
#include <stdlib.h>

_Static_assert(RAFT_VERSION_NUMBER == 2201, "look at each comment of this file again");
_Static_assert((int)LIBRAFT_LEADER == RAFT_LEADER && (int)LIBRAFT_STAND_NOW == RAFT_TIMEOUT_NOW, "the same numbers");

// Of its progress.h. It limits what is under way by the number of entries, and ours have any size.
int progressState(struct raft* r, unsigned i);
void progressSetNextIndex(struct raft* r, unsigned i, raft_index next_index);
struct raft_progress* progressBuildArray(struct raft* r);
enum { kPipeline = 1 };

struct libraft {
  struct raft r;
  struct raft_update update;
  raft_time leads_since;
};

static void* allocated(size_t count, size_t size) {
  void* memory = calloc(count + 1, size);
  if (!memory) abort();
  return memory;
}

static void must(int failed) {
  if (failed) abort();  // for want of memory
}

static unsigned position(const struct raft* r, raft_id id) {
  unsigned i = 0;
  while (i < r->configuration.n && r->configuration.servers[i].id != id) i++;
  return i;
}

static struct raft_configuration configuration(const struct libraft_server* servers, unsigned count) {
  struct raft_configuration made;
  raft_configuration_init(&made);
  for (unsigned i = 0; i < count; i++) {
    char address[24];  // they only have to differ
    snprintf(address, sizeof address, "%llx", (unsigned long long)servers[i].id);
    must(raft_configuration_add(&made, servers[i].id, address, servers[i].votes ? RAFT_VOTER : RAFT_STANDBY));
  }
  return made;
}

static bool votes_alone(const struct raft_configuration* c, raft_id id) {
  for (unsigned i = 0; i < c->n; i++)
    if ((c->servers[i].role == RAFT_VOTER) != (c->servers[i].id == id)) return false;
  for (unsigned i = 0; i < c->n; i++)
    if (c->servers[i].id == id) return true;
  return false;
}

static struct raft_entry* commands(const uint64_t* terms, raft_term term, unsigned count) {
  struct raft_entry* entries = allocated(count, sizeof *entries);
  for (unsigned i = 0; i < count; i++) {
    entries[i].term = terms ? terms[i] : term;
    entries[i].type = RAFT_COMMAND;
    entries[i].batch = entries;
  }
  return entries;
}

static int step(struct libraft* raft, uint64_t now, struct raft_event* event) {
  struct raft* r = &raft->r;
  const raft_index commit = r->commit_index;
  const bool led = r->state == RAFT_LEADER;
  event->time = now;
  const int failed = raft_step(r, event, &raft->update);
  // A late message would take a follower's commit index back.
  if (r->commit_index < commit) r->commit_index = commit;
  if (!led && r->state == RAFT_LEADER) {
    raft->leads_since = now;
    if (raft->update.flags & RAFT_UPDATE_ENTRIES) raft_free(r->barrier.buf.base);
  }
  return failed;
}

struct libraft* libraft_open(const struct libraft_start* start) {
  struct libraft* raft = allocated(0, sizeof *raft);
  struct raft* r = &raft->r;
  must(raft_init(r, NULL, NULL, start->id, "self"));
  raft_seed(r, start->seed);
  raft_set_election_timeout(r, start->election_ms);
  // Ticks come once a heartbeat, and each is to reach all who were not just written to.
  raft_set_heartbeat_timeout(r, start->heartbeat_ms / 2);
  // Once the log has been cut further, it takes a follower's refusals for old ones: only this makes it ask again.
  raft_set_install_snapshot_timeout(r, start->election_ms);
  raft_set_max_inflight_entries(r, UINT_MAX);
  raft_set_pre_vote(r, true);

  struct raft_snapshot_metadata base = {start->base, start->base_term,
                                        configuration(start->servers, start->server_count), 1};
  struct raft_event event = {.type = RAFT_START};
  event.start.term = start->term;
  event.start.voted_for = start->vote;
  // It would let a lone voter lead again in the old term, of which learners may have entries that a crash took here.
  if (votes_alone(&base.configuration, r->id)) event.start.term++, event.start.voted_for = r->id;
  event.start.metadata = start->base ? &base : NULL;
  event.start.start_index = start->base + 1;
  event.start.entries = commands(start->terms, 0, start->entries);
  event.start.n_entries = start->entries;
  must(step(raft, start->now, &event));
  free(event.start.entries);
  return raft;
}

void libraft_close(struct libraft* raft) {
  raft_close(&raft->r, NULL);
  free(raft);
}

// Whether the library may see it: it asserts that these do not come.
static bool expected(struct libraft* raft, const struct libraft_message* m) {
  const struct raft* r = &raft->r;
  switch (m->type) {
    case LIBRAFT_APPEND:
      return m->index > 0 && !(r->state == RAFT_LEADER && m->term == r->current_term);
    case LIBRAFT_APPEND_RESULT:  // a refusal that a success has overtaken
      return m->rejected == 0 || m->term > r->current_term || m->rejected > libraft_match(raft, m->peer);
    case LIBRAFT_VOTE_RESULT:
      if (r->state != RAFT_CANDIDATE || m->pre_vote != r->candidate_state.in_pre_vote) return false;
      return !m->granted || m->term == r->current_term + m->pre_vote;
    case LIBRAFT_STAND_NOW:
      return m->term == r->current_term && !votes_alone(&r->configuration, r->id);
    default:
      return m->type == LIBRAFT_VOTE;
  }
}

bool libraft_receive(struct libraft* raft, uint64_t now, const struct libraft_message* m, const uint64_t* terms) {
  struct raft* r = &raft->r;
  raft->update.flags = raft->update.messages.n = 0;
  if (!expected(raft, m)) return true;

  struct raft_message in = {.type = (enum raft_message_type)m->type, .server_id = m->peer, .server_address = "peer"};
  struct raft_entry* entries = NULL;
  struct raft_server* self = NULL;
  int role = 0;
  switch (m->type) {
    case LIBRAFT_APPEND:
      // It frees the batch, unless it wants the entries stored.
      if (m->entries) entries = commands(terms, 0, m->entries);
      in.append_entries =
          (struct raft_append_entries){0, m->term, m->index, m->log_term, m->commit, entries, m->entries};
      break;
    case LIBRAFT_APPEND_RESULT: {
      const uint64_t match = libraft_match(raft, m->peer);
      const uint64_t last = m->rejected && m->index < match ? match : m->index;
      in.append_entries_result = (struct raft_append_entries_result){2, m->term, m->rejected, last, 0, 0};
      break;
    }
    case LIBRAFT_VOTE:
      in.request_vote =
          (struct raft_request_vote){2, m->term, m->peer, m->index, m->log_term, m->disrupts, m->pre_vote};
      // A learner may be a voter by an entry that only the candidate has. If it refused, nobody could ever bring it.
      if (position(r, r->id) < r->configuration.n) {
        self = &r->configuration.servers[position(r, r->id)];
        role = self->role;
        self->role = RAFT_VOTER;
      }
      break;
    case LIBRAFT_VOTE_RESULT:
      in.request_vote_result = (struct raft_request_vote_result){2, m->term, m->granted, m->pre_vote, 0, 0};
      break;
    default:
      in.timeout_now = (struct raft_timeout_now){0, m->term, m->index, m->log_term};
  }

  const raft_term term = r->current_term;
  struct raft_event event = {.type = RAFT_RECEIVE, .receive = {&in}};
  const int failed = step(raft, now, &event);
  if (self) self->role = role;
  if (raft->update.flags & RAFT_UPDATE_ENTRIES) free(entries);
  // It would keep the leader of the old term.
  if (r->current_term != term && m->type != LIBRAFT_APPEND) libraft_forget_leader(raft);
  return !failed;
}

void libraft_tick(struct libraft* raft, uint64_t now) {
  struct raft* r = &raft->r;
  if (r->state == RAFT_LEADER) {
    // It takes for unreachable whoever has not answered since the last tick, and then sends only once a heartbeat.
    // Here the time to answer is two election time-outs, for that and for keeping the lead.
    const raft_time window = 2 * (raft_time)r->election_timeout;
    r->election_timer_start = now - raft->leads_since > window ? now - window : raft->leads_since;
  } else if (now >= raft_timeout(r) && r->state == RAFT_CANDIDATE) {
    // After one lost election it would count terms up without asking, and depose the leader when it is back.
    r->candidate_state.in_pre_vote = true;
    r->candidate_state.disrupt_leader = false;
  } else if (now >= raft_timeout(r) && votes_alone(&r->configuration, r->id) && r->last_stored == raft_last_index(r)) {
    r->current_term++;  // as in libraft_open()
    r->voted_for = r->id;
  }
  must(step(raft, now, &(struct raft_event){.type = RAFT_TIMEOUT}));
}

void libraft_stored(struct libraft* raft, uint64_t now, uint64_t index) {
  must(step(raft, now, &(struct raft_event){.type = RAFT_PERSISTED_ENTRIES, .persisted_entries = {index}}));
}

void libraft_cut(struct libraft* raft, uint64_t now, uint64_t index) {
  struct raft_event event = {.type = RAFT_SNAPSHOT};
  event.snapshot.metadata.index = index;
  must(step(raft, now, &event));
}

void libraft_submit(struct libraft* raft, uint64_t now, unsigned count) {
  struct raft_event event = {.type = RAFT_SUBMIT, .submit = {commands(NULL, raft->r.current_term, count), count}};
  must(step(raft, now, &event));
  free(event.submit.entries);
}

// Which members count is for the log to say: a follower of the library's would mistake the index of a change that is
// not the first entry of a message, and roll back to the wrong one. So for the library none is ever uncommitted.
void libraft_submit_servers(struct libraft* raft, uint64_t now, const struct libraft_server* servers, unsigned count) {
  struct raft_configuration next = configuration(servers, count);
  struct raft_entry entry = {.term = raft->r.current_term, .type = RAFT_CHANGE, .batch = &entry};
  must(raft_configuration_encode(&next, &entry.buf));
  must(step(raft, now, &(struct raft_event){.type = RAFT_SUBMIT, .submit = {&entry, 1}}));
  raft->r.configuration_uncommitted_index = 0;
  raft_free(entry.buf.base);
  raft_configuration_close(&next);
}

void libraft_set_servers(struct libraft* raft, const struct libraft_server* servers, unsigned count) {
  assert(raft->r.state == RAFT_FOLLOWER);
  raft_configuration_close(&raft->r.configuration);
  raft->r.configuration = configuration(servers, count);
}

void libraft_transfer(struct libraft* raft, uint64_t now, uint64_t to) {
  must(step(raft, now, &(struct raft_event){.type = RAFT_TRANSFER, .transfer = {to}}));
}

struct libraft_view libraft_look(struct libraft* raft) {
  struct raft* r = &raft->r;
  struct libraft_view view = {.role = (enum libraft_role)r->state, .term = r->current_term, .vote = r->voted_for};
  view.leader = r->state == RAFT_LEADER ? r->id : r->state == RAFT_FOLLOWER ? r->follower_state.current_leader.id : 0;
  view.commit = r->commit_index;
  view.last = raft_last_index(r);
  view.transferee = raft_transferee(r);
  view.deadline = r->state == RAFT_LEADER ? 0 : raft_timeout(r);
  view.first_new = raft->update.flags & RAFT_UPDATE_ENTRIES ? raft->update.entries.index : 0;
  view.messages = raft->update.messages.n;
  return view;
}

struct libraft_message libraft_sent(const struct libraft* raft, unsigned i) {
  const struct raft_message* out = &raft->update.messages.batch[i];
  struct libraft_message m = {.type = (enum libraft_type)out->type, .peer = out->server_id};
  m.term = raft->r.current_term;
  switch (out->type) {
    case RAFT_APPEND_ENTRIES:
      m.index = out->append_entries.prev_log_index;
      m.log_term = out->append_entries.prev_log_term;
      m.commit = out->append_entries.leader_commit;
      m.entries = out->append_entries.n_entries;
      break;
    case RAFT_APPEND_ENTRIES_RESULT:
      m.rejected = out->append_entries_result.rejected;
      // To the leader of an earlier term it is not set.
      if (m.peer == raft->r.follower_state.current_leader.id && raft->r.state == RAFT_FOLLOWER)
        m.index = out->append_entries_result.last_log_index;
      if (m.rejected && m.index >= m.rejected) m.index = m.rejected - 1;
      break;
    case RAFT_REQUEST_VOTE:
      m.term = out->request_vote.term;
      m.index = out->request_vote.last_log_index;
      m.log_term = out->request_vote.last_log_term;
      m.pre_vote = out->request_vote.pre_vote;
      m.disrupts = out->request_vote.disrupt_leader;
      break;
    case RAFT_REQUEST_VOTE_RESULT:
      // It would refuse a pre-vote without telling its later term. Then of two survivors the one with the longer log
      // might never learn why, and the other cannot win.
      m.granted = out->request_vote_result.vote_granted;
      m.pre_vote = out->request_vote_result.pre_vote;
      if (out->request_vote_result.term > m.term) m.term = out->request_vote_result.term;
      break;
    case RAFT_TIMEOUT_NOW:
      m.index = out->timeout_now.last_log_index;
      m.log_term = out->timeout_now.last_log_term;
      break;
    default:
      break;
  }
  return m;
}

uint64_t libraft_match(const struct libraft* raft, uint64_t id) {
  raft_index match = 0;
  return raft_match_index(&raft->r, id, &match) == 0 ? match : 0;
}

bool libraft_streams(struct libraft* raft, uint64_t id) {
  return progressState(&raft->r, position(&raft->r, id)) == kPipeline;
}

void libraft_rewind(struct libraft* raft, uint64_t id, uint64_t next) {
  progressSetNextIndex(&raft->r, position(&raft->r, id), next);
}

// It has no call that lowers a follower's match index.
void libraft_forget_progress(struct libraft* raft, uint64_t now) {
  struct raft* r = &raft->r;
  assert(r->state == RAFT_LEADER);
  raft_free(r->leader_state.progress);
  r->leader_state.progress = progressBuildArray(r);
  must(!r->leader_state.progress);
  raft->leads_since = now;
}

void libraft_forget_leader(struct libraft* raft) {
  struct raft* r = &raft->r;
  if (r->state != RAFT_FOLLOWER) return;
  raft_free(r->follower_state.current_leader.address);
  r->follower_state.current_leader.address = NULL;
  r->follower_state.current_leader.id = 0;
}

void libraft_stand_at(struct libraft* raft, uint64_t time) {
  assert(raft->r.state == RAFT_CANDIDATE);
  raft->r.candidate_state.randomized_election_timeout = (unsigned)(time - raft->r.election_timer_start);
}
