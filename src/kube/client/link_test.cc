#include "kube/client/link.h"

#include <doctest/doctest.h>

#include <atomic>

using namespace skerry;
using namespace skerry::client;

namespace {

// A server behind a link that drops everything while `dead`.
struct Far {
  std::atomic<bool> dead{false}, refuses{false};
  std::chrono::milliseconds patience{60000};
  std::atomic<int> knocks{0}, forgotten{0}, returns{0};
  std::mutex mutex;
  std::condition_variable changed;

  Link::Ways ways() {
    return {[this] { ++forgotten; },
            [this](std::function<void()> answered, std::function<void(const Error&)> failed) {
              ++knocks;
              if (!dead) answered();
              else if (refuses) failed(Error(Reason::kServiceUnavailable, "certificate is not yet valid"));
              return nullptr;
            },
            patience};
  }
  std::shared_ptr<const std::function<void()>> listener() {
    return std::make_shared<const std::function<void()>>([this] {
      std::lock_guard l(mutex);
      ++returns;
      changed.notify_all();
    });
  }
  bool wait_return(int n) {
    std::unique_lock l(mutex);
    return changed.wait_for(l, std::chrono::seconds(60), [&] { return returns >= n; });
  }
};

const Error kSilence(Reason::kTimeout, "i/o timeout");

}  // namespace

TEST_CASE("link: after a failure nothing is sent until a new connection is answered; then whoever waits hears of it") {
  Far far;
  auto listener = far.listener(), forgetful = far.listener();
  Link link(far.ways());
  link.on_return(listener);
  link.on_return(forgetful);
  forgetful.reset();
  auto before = link.enter();
  REQUIRE(before);
  far.dead = true;
  link.failed(*before, kSilence);
  CHECK_FALSE(link.up());
  auto refused = link.enter();
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message == "i/o timeout");
  while (far.knocks < 3) std::this_thread::yield();  // it goes on trying
  CHECK_FALSE(link.up());
  far.refuses = true;  // the packets come through again, and something else is wrong
  while (link.enter().error().message != "certificate is not yet valid") std::this_thread::yield();
  far.dead = false;
  REQUIRE(far.wait_return(1));
  CHECK(far.returns == 1);
  CHECK(far.forgotten == 1);
  CHECK(link.up());
  // What hung since then and fails only now says nothing about the link of today.
  link.failed(*before, kSilence);
  CHECK(link.up());
  link.failed(*link.enter(), kSilence);
  CHECK(far.wait_return(2));
}

TEST_CASE("link: a late answer is no outage unless the server answers nothing else either") {
  Far far;
  auto listener = far.listener();
  Link link(far.ways());
  link.on_return(listener);
  const uint64_t before = *link.enter();
  link.late(before, kSilence);
  while (far.knocks < 1) std::this_thread::yield();
  CHECK(link.up());
  CHECK(far.forgotten == 0);
  CHECK(*link.enter() == before);  // what runs still counts
}

// This needs a link of its own, because an answer also settles the doubts that arise while it is handled.
TEST_CASE("link: requests continue until a late answer turns out to be an outage") {
  Far far;
  auto listener = far.listener();
  Link link(far.ways());
  link.on_return(listener);
  const uint64_t before = *link.enter();
  far.dead = true;
  link.late(before, kSilence);
  while (far.knocks < 1) std::this_thread::yield();
  CHECK(link.enter());  // not decided yet: everything goes on
  link.failed(before, kSilence);
  CHECK_FALSE(link.up());
  far.dead = false;
  CHECK(far.wait_return(1));

  Far silent;
  silent.dead = true;
  silent.patience = std::chrono::milliseconds(1);
  Link lost(silent.ways());
  lost.late(*lost.enter(), kSilence);
  while (lost.up()) std::this_thread::yield();
  while (silent.forgotten < 1) std::this_thread::yield();
}

TEST_CASE("link: requests that are late together are no outage, though one is so only after the answer came") {
  Far far;
  far.patience = std::chrono::milliseconds(1);
  Link* link = nullptr;
  std::atomic<int> doubts{0};
  Link::Ways ways = far.ways();
  ways.knock = [&](std::function<void()> answered, std::function<void(const Error&)>) {
    answered();
    if (++doubts == 1) link->late(0, kSilence);
    return nullptr;
  };
  Link made(std::move(ways));
  link = &made;
  made.late(0, kSilence);
  while (doubts < 1) std::this_thread::yield();
  // Whatever else is late from now on is asked about anew.
  while (doubts < 5) made.late(0, kSilence), std::this_thread::yield();
  CHECK(made.up());
  CHECK(far.forgotten == 0);
}

TEST_CASE("link: it can be given up while the server is away") {
  Far far;
  far.dead = true;
  Link link(far.ways());
  link.failed(*link.enter(), kSilence);
  CHECK_FALSE(link.up());
}

TEST_CASE("link: knocks stretch once the server has been away for long") {
  const auto pause = [](int away_s) { return pause_between_knocks(seconds(away_s), seconds(600), seconds(15)); };
  CHECK(pause(0) == seconds(1));
  CHECK(pause(600) == seconds(1));
  CHECK(pause(620) == seconds(6));
  CHECK(pause(1'000'000) == seconds(15));
}

TEST_CASE("link: a long pause between knocks ends when something has changed on this side") {
  Far far;
  auto listener = far.listener();
  Link::Ways ways = far.ways();
  ways.pause = [](milliseconds) { return std::chrono::hours(1); };
  Link link(ways);
  link.on_return(listener);
  far.dead = far.refuses = true;
  link.failed(*link.enter(), kSilence);
  while (link.enter().error().message == kSilence.message) std::this_thread::yield();  // the first knock has failed
  far.dead = false;
  link.hurry();
  REQUIRE(far.wait_return(1));
  CHECK(far.knocks == 2);
}
