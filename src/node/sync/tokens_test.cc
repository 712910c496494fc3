#include "node/sync/tokens.h"

#include <doctest/doctest.h>

#include <future>

#include "node/common/files.h"
#include "node/sync/test_server.h"

using namespace skerry;
using namespace skerry::agent;

namespace {

using std::chrono::hours;
using std::chrono::minutes;

struct SetClock final : Clock {
  seconds wall{1'800'000'000};
  std::atomic<seconds> passed{seconds(1'000'000'000)};  // read by timers, none of which ever runs out
  WallTime now() const override { return WallTime(wall); }
  MonoTime mono() const override { return MonoTime(passed.load()); }
  void pass(seconds time) { wall += time, passed = passed.load() + time; }
};

// A server with a clock of its own, that gives out "token-1", "token-2", ... for an hour each.
struct Issuer final : client::Client {
  explicit Issuer(const SetClock& c) : clock(c) {}
  const SetClock& clock;
  seconds ahead{0};  // of this machine's monotonic clock
  int issued = 0;
  std::optional<Error> refusal;
  Result<api::Response> send(api::Request) override {
    if (refusal) return *refusal;
    const WallTime end{clock.passed.load() + ahead + hours(1)};
    api::Response answer;
    answer.object = api::Object::from_json(
        {{"spec", {{"expirationSeconds", 3600}}},
         {"status", {{"token", "token-" + std::to_string(++issued)}, {"expirationTimestamp", format_rfc3339(end)}}}});
    return answer;
  }
  Result<std::unique_ptr<api::Watch>> watch(api::Request, api::WatchHandler) override { return internal_error("none"); }
};

// One life of an agent on a folder. What its executor would do, a test does itself.
struct Life {
  Life(const TestFolder& folder, const SetClock& clock, Issuer& issuer)
      : executor(1, clock),
        store(*MirrorStore::open(folder.path + "/mirror.db", executor)),
        mirror(std::make_unique<Mirror>(*store, state, "node-1", issuer, executor)),
        tokens(issuer, *mirror, state, executor) {
    tokens.on_change([this](const std::string& uid) { woken.push_back(uid); });
  }
  ~Life() {
    mirror->stop();
    executor.stop();
  }
  // What a pod has after the uplink has had its turn.
  std::string text(const TokenRequest& request) {
    (void)tokens.get(request);
    (void)tokens.reconcile(Tokens::key(request));
    auto token = tokens.get(request);
    return token ? *token : token.error().message;
  }
  Executor executor;
  std::unique_ptr<MirrorStore> store;
  NodeState state{*store};
  std::unique_ptr<Mirror> mirror;
  Tokens tokens;
  std::vector<std::string> woken;
};

TokenRequest of_pod(const std::string& name) { return {"default", "default", name, "uid-" + name, "", 3600}; }

}  // namespace

TEST_CASE("tokens: a pod gets what is known at once, and is woken when there is another answer") {
  TestFolder folder;
  SetClock clock;
  Issuer issuer(clock);
  Life life(folder, clock, issuer);
  const TokenRequest web = of_pod("web");
  const auto nothing = life.tokens.get(web);
  REQUIRE_FALSE(nothing);
  CHECK(nothing.error().is(Reason::kServiceUnavailable));
  CHECK(issuer.issued == 0);  // not on this thread
  CHECK(life.text(web) == "token-1");
  CHECK(life.woken == std::vector<std::string>{"uid-web"});
  CHECK(life.text(web) == "token-1");
  CHECK(life.woken.size() == 1);
  life.tokens.forget_pod("uid-web");
  CHECK_FALSE(life.tokens.get(web));
}

TEST_CASE("tokens: a pod that is gone leaves no timer") {
  TestFolder folder;
  SetClock clock;
  Issuer issuer(clock);
  Life life(folder, clock, issuer);
  const SystemClock real_clock;
  Executor executor(1, real_clock);
  Tokens tokens(issuer, *life.mirror, life.state, executor);
  const auto run_what_is_due = [&](seconds delay = {}) {
    const auto done = std::make_shared<std::promise<void>>();
    const auto future = done->get_future();
    const Executor::TimerId id = executor.post_after(delay, [done] { done->set_value(); });
    future.wait();
    return id;
  };
  tokens.start();
  while (!tokens.get(of_pod("web"))) run_what_is_due();
  run_what_is_due(seconds(1));
  tokens.forget_pod("uid-web");
  for (Executor::TimerId id = run_what_is_due(seconds(1)); id > 0; --id) CHECK_FALSE(executor.cancel(id));
}

TEST_CASE("tokens: are renewed at 80 % of their life by the server's clock, whatever this machine's says") {
  for (const seconds ahead : {seconds(0), seconds(1'800'000'000), seconds(hours(24 * 365 * 100))}) {
    CAPTURE(ahead.count());
    TestFolder folder;
    SetClock clock;
    Issuer issuer(clock);
    issuer.ahead = ahead;
    const TokenRequest web = of_pod("web"), db = of_pod("db");
    {
      Life life(folder, clock, issuer);
      CHECK(life.text(web) == "token-1");
      clock.pass(minutes(47));
      CHECK(life.text(web) == "token-1");
      CHECK(life.text(db) == "token-2");
      clock.pass(minutes(2));
      CHECK(life.text(web) == "token-3");
      CHECK(life.text(db) == "token-2");
    }
    // After a boot: the first new token says what time it is, and so which of the others are due.
    issuer.ahead += clock.passed.load() + minutes(10) - seconds(2'000'000'000);
    clock.passed = seconds(2'000'000'000);
    clock.wall = seconds(1000);
    Life life(folder, clock, issuer);
    CHECK(*life.tokens.get(web) == "token-3");
    CHECK(*life.tokens.get(db) == "token-2");
    CHECK(life.text(of_pod("new")) == "token-4");
    CHECK(life.text(web) == "token-3");
    clock.pass(minutes(37));
    CHECK(life.text(db) == "token-5");
    CHECK(life.text(web) == "token-3");
  }
}

TEST_CASE("tokens: when a clock was set, those that are not good any more are replaced") {
  TestFolder folder;
  SetClock clock;
  Issuer issuer(clock);
  Life life(folder, clock, issuer);
  const TokenRequest web = of_pod("web"), db = of_pod("db");
  for (const seconds jump : {seconds(hours(5)), seconds(hours(-24))}) {
    (void)life.text(web), (void)life.text(db);
    clock.pass(minutes(2));
    const int before = issuer.issued;
    clock.wall += jump;
    issuer.ahead += jump;
    CHECK(life.text(web) == life.text(web));
    CHECK(issuer.issued == before);  // nobody knows yet
    life.tokens.check_clock();
    (void)life.text(web), (void)life.text(db);
    CHECK(issuer.issued == before + 2);
  }
  clock.wall += seconds(20);  // as NTP does all the time
  life.tokens.check_clock();
  const int before = issuer.issued;
  (void)life.text(web);
  CHECK(issuer.issued == before);
}

TEST_CASE("tokens: one that has expired serves until the server gives another") {
  TestFolder folder;
  SetClock clock;
  Issuer issuer(clock);
  const TokenRequest web = of_pod("web");
  CHECK(Life(folder, clock, issuer).text(web) == "token-1");
  clock.pass(hours(24 * 30));
  for (auto reason : {Reason::kServiceUnavailable, Reason::kTimeout, Reason::kUnauthorized, Reason::kForbidden}) {
    issuer.refusal = Error(reason, "no");
    Life life(folder, clock, issuer);
    CHECK(life.text(web) == "token-1");
    CHECK(life.woken.empty());
  }
  issuer.refusal.reset();
  CHECK(Life(folder, clock, issuer).text(web) == "token-2");
}

TEST_CASE("tokens: a pod without one hears why, as kubelet says it") {
  const struct {
    Reason answer, told;
  } cases[] = {{Reason::kForbidden, Reason::kForbidden},
               {Reason::kNotFound, Reason::kNotFound},
               {Reason::kUnauthorized, Reason::kServiceUnavailable},  // of this machine; that passes
               {Reason::kServiceUnavailable, Reason::kServiceUnavailable}};
  for (auto& c : cases) {
    TestFolder folder;
    SetClock clock;
    Issuer issuer(clock);
    issuer.refusal = Error(c.answer, "serviceaccounts \"default\" cannot be had");
    Life life(folder, clock, issuer);
    CHECK(life.text(of_pod("web")) == "failed to fetch token: serviceaccounts \"default\" cannot be had");
    CHECK(life.tokens.get(of_pod("web")).error().reason == c.told);
    (void)life.text(of_pod("web"));
    CHECK(life.woken.size() == 1);  // once for each different answer
  }
}

TEST_CASE("tokens: those that an earlier version kept as files are taken over") {
  TestFolder folder;
  SetClock clock;
  Issuer issuer(clock);
  issuer.refusal = Error(Reason::kServiceUnavailable, "no");
  const TokenRequest web = of_pod("web");
  const std::string file = folder.path + "/tokens/" + Tokens::key(web);
  std::filesystem::create_directories(std::filesystem::path(file).parent_path());
  REQUIRE(os::write_file_atomic(file, "old\n", 0600));
  {
    Life life(folder, clock, issuer);
    life.tokens.take_over(folder.path + "/tokens");
  }
  CHECK_FALSE(std::filesystem::exists(folder.path + "/tokens"));
  CHECK(Life(folder, clock, issuer).text(web) == "old");
}
