#include "node/replication/heartbeats.h"

#include <doctest/doctest.h>

#include "node/replication/timing.h"

namespace skerry::replication {
namespace {

// A primary with one other copy, whose answers the test supplies.
struct PingingPrimary : Links, Clock {
  WallTime now() const override { return {}; }
  MonoTime mono() const override { return time; }
  LinkId connect(const Copy& /*to*/) override { return 1; }
  void send(LinkId /*link*/, const Message& message) override { last_sent = message; }
  void push() override {}
  size_t queued_bytes(LinkId /*link*/) const override { return 0; }
  void close(LinkId /*link*/) override {}

  Message ping(bool attached) {
    time += milliseconds(10);
    heartbeats.set_view({1, true, attached, true, {{"b", "id-b"}}, {"b"}});
    heartbeats.tick();
    return last_sent;
  }
  void answer(Message ping) {
    ping.type = MessageType::kPong;
    heartbeats.on_message(1, "id-b", ping);
  }

  MonoTime time{seconds(100)};
  Message last_sent{};
  Heartbeats heartbeats{*this, *this};
};

TEST_CASE_FIXTURE(PingingPrimary, "heartbeats: a lease counts from when the ping was sent") {
  const Message sent = ping(true);
  CHECK_FALSE(heartbeats.begin_lease());
  time += kLease - milliseconds(1);
  answer(sent);
  CHECK(heartbeats.begin_lease());
  CHECK_FALSE(heartbeats.lease_has_expired());
  time += milliseconds(1);
  CHECK(heartbeats.lease_has_expired());
}

TEST_CASE_FIXTURE(PingingPrimary, "heartbeats: a late answer from before a detachment grants no lease") {
  const Message first = ping(true), detached = ping(false), second = ping(true);
  answer(first);
  CHECK_FALSE(heartbeats.begin_lease());
  answer(detached);
  answer(second);
  CHECK(heartbeats.begin_lease());
}

TEST_CASE_FIXTURE(PingingPrimary, "heartbeats: a late ping from before an attachment ends no granted lease") {
  const Message first = ping(true), late = ping(false), attached = ping(true), detached = ping(false);
  heartbeats.set_view({1, false, false, true, {{"b", "id-b"}}, {}});
  heartbeats.on_message(2, "id-b", attached);
  for (const Message& delayed : {first, late}) heartbeats.on_message(1, "id-b", delayed);
  CHECK(heartbeats.has_granted_lease());
  heartbeats.on_message(2, "id-b", detached);
  CHECK_FALSE(heartbeats.has_granted_lease());
}

TEST_CASE_FIXTURE(PingingPrimary, "heartbeats: a primary that has rebooted can still end its lease") {
  const auto receive = [&](uint64_t sequence, bool attached) {
    time += kPingInterval;
    heartbeats.set_view({1, false, false, true, {{"b", "id-b"}}, {}});
    heartbeats.on_message(1, "id-b",
                          {.type = MessageType::kPing, .attached = attached, .term = 1, .sequence = sequence});
  };
  receive(1000, true);
  for (uint64_t sequence = 1; sequence < 30; ++sequence) receive(sequence, true);
  receive(30, false);
  CHECK_FALSE(heartbeats.has_granted_lease());
}

}  // namespace
}  // namespace skerry::replication
