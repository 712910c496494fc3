#include "clients.h"

#include <algorithm>
#include <vector>

#include "../kernel.h"
#include "lib/base/strings.h"

namespace skerry::sim {
namespace {

using Kind = Call::Kind;
using End = Call::End;
const std::string kAll = "/registry/", kThings = kAll + "things/", kBeats = kAll + "beats/";

int64_t value_of(const Bytes& bytes) {
  return bytes ? parse_int(std::string_view(*bytes).substr(0, bytes->find(' '))).value_or(-1) : 0;
}

void end(Call& call, End how) {
  call.end = how;
  call.done = now();
}

}  // namespace

Clients::Clients() : keys_(1 + below(6)), large_one_in_(one_in(2) ? 0 : 30), pause_(between(50, 600) * kMillisecond) {}

std::string Clients::some_key() const { return kThings + std::to_string(below(keys_)); }

Call& Clients::begin(Kind kind, std::string key) {
  return history_.emplace_back(Call{current()->name, kind, End::kUnknown, now(), kForever, std::move(key)});
}

void Clients::follow(store::Store& store, Copy& copy) {
  const auto watch = std::make_shared<Call*>();
  const Status following = store.follow(
      [this, watch, &copy](int64_t revision, const store::Transaction& transaction) {
        Call& heard = **watch;
        if (revision <= heard.revision)
          fail(heard.who + " hears of revision " + std::to_string(revision) + " after " +
               std::to_string(heard.revision));
        if (!transaction.operations.empty() && !heard.seen.empty() &&
            before_.emplace(revision, heard.revision).first->second != heard.revision)
          fail(heard.who + " hears of revision " + std::to_string(revision) + " after " +
               std::to_string(heard.revision) + ", another after " + std::to_string(before_[revision]));
        heard.revision = revision;
        for (const store::Operation& o : transaction.operations) {
          const bool deletes = o.kind == store::Operation::Kind::kDelete;
          heard.seen.push_back({o.key, deletes ? 0 : value_of(o.value), revision, now()});
          if (deletes) copy.erase(o.key);
          else copy[o.key] = {value_of(o.value), revision};
        }
      },
      [this, watch, &store, &copy]() -> Status {
        if (*watch != nullptr && store.revision() < (*watch)->revision)
          fail("after a gap the revision is an older one");
        auto all = list(store, false);
        if (!all) return all.error();
        copy = std::move(*all);
        *watch = &begin(Kind::kWatch);
        (*watch)->expected = (*watch)->revision = store.revision();
        note("has read all at revision " + std::to_string(store.revision()));
        return {};
      });
  if (!following) fail("the store cannot be followed: " + following.error().message);
}

void Clients::use(store::Store& store) {
  for (;;) {
    sleep(one_in(3) ? between(0, 3 * kMillisecond) : between(0, pause_));
    if (resting) continue;
    const std::string key = some_key();
    const uint64_t what = below(20);
    if (what < 7) {
      Call& call = begin(Kind::kWrite, key);
      call.expected = one_in(8) ? 0 : known_[key];
      call.value = call.expected > 0 && one_in(4) ? 0 : ++values_;
      write(store, call);
    } else if (what < 8) {
      put(store);
    } else if (what < 12) {
      Call& call = begin(Kind::kHeartbeat, kBeats + std::to_string(below(3)));
      call.expected = Call::kAny;
      const bool lasts = one_in(8);
      call.value = lasts && one_in(2) ? 0 : ++values_;
      if (write(store, call, !lasts) && lasts) lasting_[call.key] = std::max(lasting_[call.key], call.revision);
    } else if (what < 16) {
      get(store, key, !one_in(4));
    } else if (what < 18) {
      (void)list(store, !one_in(4));
    } else if (!one_in(4)) {
      read_changes(store);
    } else {
      (void)(one_in(2) ? store.flush() : store.compact(std::max<int64_t>(1, store.revision() - between(0, 20))));
    }
  }
}

bool Clients::put(store::Store& store) {
  Call& call = begin(Kind::kWrite, some_key());
  call.expected = Call::kAny;
  call.value = ++values_;
  return write(store, call);
}

bool Clients::write(store::Store& store, Call& call, bool is_volatile) {
  store::Transaction transaction;
  transaction.is_volatile = is_volatile;
  transaction.deletes = call.value == 0;
  const std::string padding(one_in(large_one_in_) ? below(60'000) : below(200), 'x');
  if (call.value == 0) transaction.operations.push_back({store::Operation::Kind::kDelete, call.key, {}, call.expected});
  else
    transaction.operations.push_back({store::Operation::Kind::kPut, call.key,
                                      make_bytes(std::to_string(call.value) + " " + padding), call.expected});
  const auto revision = store.commit(std::move(transaction));
  if (revision) {
    call.revision = *revision;
    known_[call.key] = call.value == 0 ? 0 : *revision;
    end(call, End::kDone);
    if (store.revision() < *revision) fail("a write is acknowledged before its own server has it: " + to_line(call));
    return true;
  }
  const Error& error = revision.error();
  if (error.is(Reason::kConflict)) end(call, End::kConflict);
  else if (error.is(Reason::kTimeout)) end(call, End::kUnknown);
  else if (error.is(Reason::kServiceUnavailable) || error.is(Reason::kTooManyRequests)) end(call, End::kRefused);
  else fail("a write fails as none may: " + error.message);
  return false;
}

void Clients::get(store::Store& store, const std::string& key, bool fresh) {
  Call& call = begin(Kind::kGet, key);
  if (fresh && !store.barrier()) return end(call, End::kRefused);
  const auto found = store.get(key);
  if (found) call.seen.push_back({key, value_of(found->value), found->revision});
  else if (!found.error().is(Reason::kNotFound)) fail("a value cannot be read: " + found.error().message);
  if (fresh) known_[key] = found ? found->revision : 0;
  end(call, fresh ? End::kDone : End::kStale);
}

Result<Copy> Clients::list(store::Store& store, bool fresh) {
  Call& call = begin(Kind::kList);
  auto least = fresh ? lasting_ : decltype(lasting_)();
  if (fresh) TRY(store.barrier());
  const auto page = store.read(kAll);
  if (!page) return page.error();
  Copy all;
  for (const store::Value& value : page->values) {
    call.seen.push_back({value.key, value_of(value.value), value.revision});
    if (value.revision < least[value.key]) fail(value.key + " has fallen back behind a durable write or deletion");
    all[value.key] = {value_of(value.value), value.revision};
  }
  call.revision = page->revision;
  end(call, fresh ? End::kDone : End::kStale);
  return all;
}

// As a watch does that begins further back than memory reaches.
void Clients::read_changes(store::Store& store) {
  Call& call = begin(Kind::kWatch);
  const int64_t until = store.revision();
  call.expected = std::min(until, one_in(2) ? known_[some_key()] : std::max<int64_t>(0, until - between(0, 30)));
  const auto changes = store.changes_since(call.expected, kThings, 1 + below(20));
  if (!changes && !changes.error().is(Reason::kExpired)) fail("changes cannot be read: " + changes.error().message);
  if (!changes) return;
  for (const store::Change& c : *changes) call.seen.push_back({c.key, value_of(c.value), c.revision, now()});
  if (changes->empty()) call.revision = until;
  end(call, End::kDone);
}

void Clients::judge() const {
  if (const auto anomaly = find_anomaly({history_.begin(), history_.end()})) fail(*anomaly);
  const auto acknowledged =
      std::ranges::count_if(history_, [](const Call& c) { return c.kind == Kind::kWrite && c.end == End::kDone; });
  note(std::to_string(history_.size()) + " calls are linearizable, " + std::to_string(acknowledged) +
       " of them acknowledged writes");
}

}  // namespace skerry::sim
