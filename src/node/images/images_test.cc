#include "node/images/images.h"

#include <doctest/doctest.h>

#include <atomic>
#include <semaphore>

#include "lib/base/strings.h"
#include "node/common/test_runtime.h"

using namespace skerry;
using namespace skerry::agent;

namespace {

struct NoRegistry final : UnusedRuntime {
  Result<std::optional<runtime::ImageInfo>> find_image(const std::string&) override {
    return std::optional<runtime::ImageInfo>();
  }
};

// Has the image; its registry answers with `error`.
struct Kept final : UnusedRuntime {
  std::set<std::string> owners;
  Error error{Reason::kTimeout, "i/o timeout"};
  std::atomic<int> asked{0};
  Result<std::optional<runtime::ImageInfo>> find_image(const std::string&) override {
    runtime::ImageInfo image;
    image.id = "sha256:kept";
    image.owners = owners;
    return std::optional(image);
  }
  Result<runtime::ImageInfo> pull_image(const std::string&, const std::vector<runtime::RegistryAuth>&) override {
    ++asked;
    return error;
  }
};

struct SetClock final : Clock {
  std::atomic<int64_t> second{1000};
  WallTime now() const override { return WallTime(seconds(second.load())); }
  MonoTime mono() const override { return MonoTime(seconds(second.load())); }
};

}  // namespace

TEST_CASE("images: pull policy and registry follow from the reference") {
  struct Row {
    const char *image, *policy, *registry;
  };
  for (auto& r : std::vector<Row>{{"nginx", "Always", "docker.io"},
                                  {"nginx:1.2", "IfNotPresent", "docker.io"},
                                  {"nginx:latest", "Always", "docker.io"},
                                  {"r.example:5000/a/b", "Always", "r.example:5000"},
                                  {"r.example/a@sha256:00", "IfNotPresent", "r.example"},
                                  {"localhost/a:1", "IfNotPresent", "localhost"},
                                  {"team/a:1", "IfNotPresent", "docker.io"}}) {
    CAPTURE(r.image);
    CHECK(pull_policy(Json{{"image", r.image}}) == r.policy);
    CHECK(registry_of(r.image) == r.registry);
  }
  CHECK(pull_policy(Json{{"image", "nginx"}, {"imagePullPolicy", "Never"}}) == "Never");
}

TEST_CASE("images: credentials of pull secrets fit by registry") {
  Json config = {{"auths",
                  {{"https://index.docker.io/v1/", {{"auth", base64_encode("me:pw:with:colons")}}},
                   {"*.example.org", {{"username", "u"}, {"password", "p"}}}}}};
  Json secret = {{"data", {{".dockerconfigjson", base64_encode(json::dump(config))}}}};
  auto docker = registry_auths("nginx", secret);
  REQUIRE(docker.size() == 1);
  CHECK(docker[0].username == "me");
  CHECK(docker[0].password == "pw:with:colons");
  CHECK(registry_auths("a.example.org/x", secret).size() == 1);
  CHECK(registry_auths("a.b.example.org/x", secret).empty());
}

TEST_CASE("images: waiting for the next try is told every ten seconds, however often the pod is looked at") {
  NoRegistry runtime;
  SetClock clock;
  Executor pool(1, clock, "pulls");
  std::counting_semaphore<> pulled{0};
  Images images(runtime, pool, clock, [&](const std::string&) { pulled.release(); });
  const Json pod = {{"metadata", {{"uid", "u"}, {"namespace", "n"}}}, {"spec", Json::object()}},
             container = {{"name", "c"}, {"image", "a:1"}};
  const Lookup lookup = [](const Reference&) -> Result<api::ObjectPtr> { return Error(Reason::kNotFound, "none"); };
  int waits = 0;
  const auto look = [&] {
    return images.ensure(
        pod, container, 0, lookup,
        [&](const std::string&, const std::string& reason, const std::string&) { waits += reason == "BackOff"; });
  };
  look();
  pulled.acquire();
  look();  // tells the failure itself
  for (int i = 0; i < 9; ++i) look();
  CHECK(waits == 1);
  clock.second += 5;
  look();
  CHECK(waits == 1);
  clock.second += 5;  // the next try
  look();
  pulled.acquire();
  look();
  for (int i = 0; i < 9; ++i) look();
  CHECK(waits == 2);
  pool.stop();
}

TEST_CASE("images: where the registry cannot be reached, the image that is here serves whoever could have pulled it") {
  const std::string login = R"({"auths":{"r.example":{"username":"u","password":"p"}}})";
  const Lookup lookup = [&](const Reference& r) -> Result<api::ObjectPtr> {
    return api::Object::from_json({{"apiVersion", "v1"},
                                   {"kind", "Secret"},
                                   {"metadata", {{"namespace", r.ns}, {"name", r.name}}},
                                   {"data", {{".dockerconfigjson", base64_encode(login)}}}});
  };
  Error refused(Reason::kUnauthorized, "pull access denied"), broken(Reason::kServiceUnavailable, "status: 502"),
      odd(Reason::kServiceUnavailable, "status: 400");
  broken.code = 502;
  odd.code = 400;
  const Error silent(Reason::kTimeout, "i/o timeout");
  struct Row {
    std::set<std::string> owners;
    const char* secret;
    Error error;
    bool starts;
  };
  for (auto& row : std::vector<Row>{{{""}, "", silent, true},
                                    {{""}, "login", silent, true},
                                    {{"mine/login"}, "login", silent, true},
                                    {{"mine/login"}, "other", silent, false},
                                    {{"mine/login"}, "", silent, false},
                                    {{"theirs/login"}, "login", silent, false},
                                    {{""}, "", broken, true},
                                    {{""}, "", odd, false},
                                    {{""}, "", refused, false}}) {
    CAPTURE(row.secret);
    CAPTURE(row.error.message);
    Kept runtime;
    runtime.owners = row.owners;
    runtime.error = row.error;
    SetClock clock;
    Executor pool(1, clock, "pulls");
    std::counting_semaphore<> pulled{0};
    Images images(runtime, pool, clock, [&](const std::string&) { pulled.release(); });
    Json pod = {{"metadata", {{"uid", "u"}, {"namespace", "mine"}}}, {"spec", Json::object()}};
    if (*row.secret) pod["spec"]["imagePullSecrets"] = Json::array({{{"name", row.secret}}});
    std::set<std::string> told;
    const auto start = [&](const char* container) {
      const Json c = {{"name", container}, {"image", "r.example/app"}};
      const auto look = [&] {
        return images.ensure(pod, c, 0, lookup, [&](const std::string&, const std::string& reason, const std::string&) {
          told.insert(reason);
        });
      };
      CHECK(look().state == Images::Answer::State::kPulling);
      pulled.acquire();
      return look().state == Images::Answer::State::kReady;
    };
    CHECK(start("one") == row.starts);
    CHECK(told.contains("RegistryUnreachable") == row.starts);
    CHECK(start("two") == row.starts);
    CHECK(runtime.asked == (row.starts ? 1 : 2));  // the next container does not wait for the same time-out
    pool.stop();
  }
}

TEST_CASE("images: the next pull waits for the registry's Retry-After, up to five minutes") {
  for (const auto& [asked_s, waited_s] : {std::pair(120, 120), std::pair(3600, 300)}) {
    Kept runtime;
    runtime.error = Error(Reason::kTooManyRequests, "busy");
    runtime.error.retry_after_s = asked_s;
    SetClock clock;
    std::counting_semaphore<> pulled{0};
    Executor pool(1, clock, "pulls");
    Images images(runtime, pool, clock, [&](const std::string&) { pulled.release(); });
    const auto state = [&] {
      return images.ensure({{"metadata", {{"uid", "u"}}}}, {{"name", "c"}, {"image", "a"}}, 0, {}, [](auto&&...) {})
          .state;
    };
    REQUIRE(state() == Images::Answer::State::kPulling);
    pulled.acquire();
    clock.second += waited_s - 1;
    CHECK(state() == Images::Answer::State::kFailed);
    ++clock.second;
    REQUIRE(state() == Images::Answer::State::kPulling);
    pulled.acquire();
    pool.stop();
  }
}
