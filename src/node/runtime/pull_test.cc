#include "node/runtime/pull.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include <atomic>
#include <fstream>
#include <mutex>

#include "lib/base/strings.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/crypto/sha256.h"
#include "lib/http/server.h"
#include "lib/json/json.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"
#include "node/runtime/archive.h"
#include "node/runtime/manifest.h"
#include "node/runtime/test_support.h"

using namespace skerry;
using namespace skerry::runtime;

namespace {

// A registry with one image, team/app:1, that wants a token, and cuts or spoils what it is told to.
struct FakeRegistry {
  FakeRegistry() {
    layer = testing::make_tar({{"file", '0', std::string(200000, 'z')}});
    Json config = {{"architecture", machine_architecture()},
                   {"os", "linux"},
                   {"config", {{"User", "1000:1"}, {"Cmd", {"/file"}}}},
                   {"rootfs", {{"type", "layers"}, {"diff_ids", {crypt::sha256_digest(layer)}}}}};
    put(layer);
    std::string config_text = config.dump();
    put(config_text);
    Json manifest = {{"schemaVersion", 2},
                     {"mediaType", "application/vnd.oci.image.manifest.v1+json"},
                     {"config", {{"digest", crypt::sha256_digest(config_text)}, {"size", config_text.size()}}},
                     {"layers", Json::array({{{"digest", crypt::sha256_digest(layer)}, {"size", layer.size()}}})}};
    image_text = manifest.dump();
    put(image_text);
    Json index = {
        {"schemaVersion", 2},
        {"manifests", Json::array({{{"digest", crypt::sha256_digest("other")},
                                    {"size", 5},
                                    {"platform", {{"os", "windows"}, {"architecture", "amd64"}}}},
                                   {{"digest", crypt::sha256_digest(image_text)},
                                    {"size", image_text.size()},
                                    {"platform", {{"os", "linux"}, {"architecture", machine_architecture()}}}}})}};
    index_text = index.dump();
    put(index_text);
    server = std::make_unique<http::Server>(http::ServerOptions{},
                                            [this](const http::Request& q, http::ResponseWriter& w) { handle(q, w); });
    REQUIRE(server->start());
    domain = "127.0.0.1:" + std::to_string(server->port());
  }
  void put(const std::string& bytes) { blobs[crypt::sha256_digest(bytes)] = bytes; }

  void handle(const http::Request& q, http::ResponseWriter& w) {
    if (busy_answers > 0 && q.path.find(busy_path.load()) != std::string::npos) {
      --busy_answers;
      w.headers().set("Retry-After", "1");
      return w.send(429, "application/json", std::string("{}"));
    }
    if (outage != 0) return w.send(outage, "application/json", std::string("{}"));
    if (q.path == "/token") {
      if (only_oauth && q.method == "GET") return w.send(405, "text/plain", std::string());
      bool known = q.headers.get("Authorization") == "Basic " + base64_encode("user:secret") ||
                   q.body.ends_with("&grant_type=password&username=user&password=secret");
      if (!known) return w.send(401, "application/json", std::string("{}"));
      scope = q.query().get("scope");
      return w.send(200, "application/json", std::string(R"({"token":"t0ken"})"));
    }
    if (q.headers.get("Authorization") != "Bearer t0ken") {
      w.headers().set("WWW-Authenticate", "Negotiate");  // A registry may offer several schemes, each in a header.
      w.headers().add("WWW-Authenticate",
                      "Bearer realm=\"http://" +
                          (token_host.empty() ? domain : token_host + domain.substr(domain.find(':'))) +
                          "/token\",service=\"fake\"");
      return w.send(401, "application/json",
                    std::string(R"({"errors":[{"code":"UNAUTHORIZED","message":"authentication required"}]})"));
    }
    ns = q.query().get("ns");
    std::string selector = q.path.substr(q.path.find_last_of('/') + 1);
    if (q.path == "/v2/team/app/manifests/1") return w.send(200, "application/vnd.oci.image.index.v1+json", index_text);
    auto blob = blobs.find(selector);
    if (!starts_with(q.path, "/v2/team/app/") || blob == blobs.end())
      return w.send(404, "application/json",
                    std::string(R"({"errors":[{"code":"MANIFEST_UNKNOWN","message":"manifest unknown"}]})"));
    std::string bytes = blob->second;
    if (selector == crypt::sha256_digest(layer)) {
      ++layer_requests;
      if (spoil) bytes[1000] ^= 1;
      std::string range(q.headers.get("Range"));
      if (!range.empty()) {
        resumed_at = parse_int(range.substr(6, range.size() - 7)).value_or(-1);
        return w.send(206, "application/octet-stream", bytes.substr(static_cast<size_t>(resumed_at)));
      }
      if (cut_once.exchange(false)) {
        auto stream = w.stream(200, "application/octet-stream");
        stream->write(bytes.substr(0, 70000));
        stream->wait_pending_at_most(0);
        return stream->abort();
      }
    }
    w.send(200, "application/octet-stream", bytes);
  }

  std::string token_host;  // instead of the registry's own
  std::string domain, layer, image_text, index_text, scope, ns;
  std::map<std::string, std::string> blobs;
  std::atomic<bool> cut_once{false}, spoil{false}, only_oauth{false};
  std::atomic<int> layer_requests{0}, outage{0}, busy_answers{0};
  std::atomic<const char*> busy_path{""};
  std::atomic<int64_t> resumed_at{-1};
  std::unique_ptr<http::Server> server;
};

struct Store {
  Store() {
    char name[] = "/tmp/skerry-pull-test-XXXXXX";
    path = mkdtemp(name);
    store = std::move(*ImageStore::open(path + "/images"));
  }
  ~Store() { CHECK(os::remove_tree(path)); }
  std::string path;
  std::unique_ptr<ImageStore> store;
};

const std::vector<RegistryAuth> kGood = {{"user", "wrong", "", ""}, {"user", "secret", "", ""}};

}  // namespace

#define SKIP_WITHOUT_ROOT()       \
  if (geteuid() != 0) {           \
    MESSAGE("skipped: not root"); \
    return;                       \
  }

TEST_CASE(
    "pull: an image can be had again only while its registry answers, and not by asking for a login it never had") {
  FakeRegistry registry;
  ImageInfo image;
  image.repo_digests = {registry.domain + "/team/app@" + crypt::sha256_digest(registry.index_text)};
  image.owners = {""};
  CHECK_FALSE(is_in_a_registry({}, image));
  image.owners = {"a/friend"};
  CHECK(is_in_a_registry({}, image));
  registry.server.reset();
  CHECK_FALSE(is_in_a_registry({}, image));
}

TEST_CASE("pull: an image for this platform, with a token, layers shared and removed") {
  SKIP_WITHOUT_ROOT();
  FakeRegistry registry;
  Store s;
  auto info = pull_image(*s.store, {}, registry.domain + "/team/app:1", kGood);
  REQUIRE_MESSAGE(info, info.error().message);
  CHECK(registry.scope == "repository:team/app:pull");
  CHECK(info->repo_tags == std::vector<std::string>{registry.domain + "/team/app:1"});
  CHECK(info->repo_digests ==
        std::vector<std::string>{registry.domain + "/team/app@" + crypt::sha256_digest(registry.index_text)});
  CHECK(info->uid == 1000);
  CHECK(s.store->find(registry.domain + "/team/app:1"));
  CHECK(s.store->find(info->repo_digests[0]));
  CHECK(s.store->find(info->id.substr(7, 12)));
  CHECK(os::list_directory(s.path + "/images/partial")->empty());
  // Again: nothing is downloaded.
  REQUIRE(pull_image(*s.store, {}, registry.domain + "/team/app@" + crypt::sha256_digest(registry.image_text),
                     {{"user", "wrong", "", "", "a/stranger"}, {"user", "secret", "", "", "a/friend"}}));
  CHECK(registry.layer_requests == 1);
  CHECK(s.store->list().size() == 1);
  // Another process' store sees it; a new one reads it from the disk.
  auto guest = ImageStore::open(s.path + "/images", ImageStore::Role::kGuest);
  REQUIRE((*guest)->list().size() == 1);
  CHECK((*guest)->list()[0].owners == std::set<std::string>{"", "a/friend"});
  auto layers = *s.store->layers(info->id);
  s.store->hold(layers);
  CHECK((*guest)->remove(info->id));
  CHECK(s.store->list().empty());
  CHECK(os::list_directory(s.path + "/images/layers")->size() == 1);
  {
    const os::Fd import(open((s.path + "/images/lock").c_str(), O_RDWR | O_CLOEXEC));
    REQUIRE(flock(import.get(), LOCK_EX) == 0);
    s.store->release(layers);  // It does not wait for an import, which may count on those layers.
    CHECK(os::list_directory(s.path + "/images/layers")->size() == 1);
  }
  s.store->release({});
  CHECK(os::list_directory(s.path + "/images/layers")->empty());
  CHECK(*os::list_directory(s.path + "/images/blobs/sha256") == std::vector<std::string>{".twins"});
  CHECK(os::list_directory(s.path + "/images/blobs/sha256/.twins")->empty());
}

TEST_CASE("pull: an image is removed from a disk that is completely full") {
  SKIP_WITHOUT_ROOT();
  FakeRegistry registry;
  const test_support::TempDir disk;
  REQUIRE(os::mount_at("tmpfs", disk.path(), "tmpfs", 0, "size=64m"));
  auto store = ImageStore::open(disk / "images").value();
  const std::string id = pull_image(*store, {}, registry.domain + "/team/app:1", kGood).value().id;
  const std::string block(4096, 'x');
  for (std::ofstream ballast(disk / "ballast"); ballast << block << std::flush;) continue;
  CHECK(store->remove(id));
  CHECK(os::list_directory(disk / "images/layers").value().empty());
  store.reset();
  CHECK(os::unmount(disk.path()));
}

TEST_CASE("pull: a cut download goes on where it ended") {
  SKIP_WITHOUT_ROOT();
  FakeRegistry registry;
  registry.cut_once = true;
  Store s;
  auto info = pull_image(*s.store, {}, registry.domain + "/team/app:1", kGood);
  REQUIRE_MESSAGE(info, info.error().message);
  CHECK(registry.resumed_at > 0);
  CHECK(registry.layer_requests == 2);
}

TEST_CASE("pull: errors say what went wrong, and leave nothing half done") {
  SKIP_WITHOUT_ROOT();
  FakeRegistry registry;
  Store s;
  std::string name = registry.domain + "/team/app:1";
  auto denied = pull_image(*s.store, {}, name, {});
  REQUIRE_FALSE(denied);
  CHECK(denied.error().is(Reason::kUnauthorized));
  CHECK(denied.error().message.find("failed to pull and unpack image \"" + name + "\": failed to resolve reference") ==
        0);
  auto missing = pull_image(*s.store, {}, registry.domain + "/team/app:2", kGood);
  REQUIRE_FALSE(missing);
  CHECK(missing.error().is(Reason::kNotFound));
  CHECK(ends_with(missing.error().message, registry.domain + "/team/app:2: not found"));
  registry.spoil = true;
  auto spoiled = pull_image(*s.store, {}, name, kGood);
  REQUIRE_FALSE(spoiled);
  CHECK(spoiled.error().message.find("unexpected digest") != std::string::npos);
  CHECK(os::list_directory(s.path + "/images/partial")->empty());
  CHECK(os::list_directory(s.path + "/images/layers")->empty());
  CHECK(s.store->list().empty());
  registry.spoil = false;
  CHECK(pull_image(*s.store, {}, name, kGood));
  auto unreachable = pull_image(*s.store, {}, "127.0.0.1:1/x", {});
  REQUIRE_FALSE(unreachable);
  CHECK(unreachable.error().is(Reason::kServiceUnavailable));
  CHECK_FALSE(pull_image(*s.store, {}, "Not A Reference", {}));
}

TEST_CASE("pull: credentials go to no other host unencrypted") {
  SKIP_WITHOUT_ROOT();
  FakeRegistry registry;
  Store s;
  registry.token_host = "localhost";  // the same server, under a name that the registry does not have
  auto info = pull_image(*s.store, {}, registry.domain + "/team/app:1", kGood);
  REQUIRE_FALSE(info);
  CHECK(info.error().message.find("the registry names the token server http://localhost:") != std::string::npos);
  CHECK(registry.scope.empty());  // which was not asked
  registry.token_host.clear();
  CHECK(pull_image(*s.store, {}, registry.domain + "/team/app:1", kGood));
}

TEST_CASE("pull: endpoints in order, repositories rewritten, their own credentials, and all failures told") {
  SKIP_WITHOUT_ROOT();
  FakeRegistry registry;
  Store s;
  RegistryOptions options;
  options.mirrors["quay.test"] = {{"http://127.0.0.1:1", "http://" + registry.domain}, {{"^project/(.*)", "team/$1"}}};
  options.configs[registry.domain].auth = {"user", "secret", "", ""};
  options.default_endpoint = false;
  auto info = pull_image(*s.store, options, "quay.test/project/app:1", {});
  REQUIRE_MESSAGE(info, info.error().message);
  CHECK(info->repo_tags == std::vector<std::string>{"quay.test/project/app:1"});
  CHECK(registry.ns == "quay.test");
  // The mirror's credentials are tried before a pull secret that is not for it.
  CHECK(pull_image(*s.store, options, "quay.test/project/app:1", {{"user", "wrong", "", ""}}));
  options.configs.clear();
  auto failed = pull_image(*s.store, options, "quay.test/project/app:1", {});
  REQUIRE_FALSE(failed);
  CHECK(failed.error().is(Reason::kUnauthorized));
  CHECK(failed.error().message.find("; before, 127.0.0.1:1: ") != std::string::npos);
  options.configs["*"].tls = {"/no/such/ca.pem", "", "", false, true};
  failed = pull_image(*s.store, options, "quay.test/project/app:1", {});
  REQUIRE_FALSE(failed);
  CHECK(failed.error().message.find("ca_file: ") != std::string::npos);
  CHECK(failed.error().message.find("/no/such/ca.pem") != std::string::npos);
}

TEST_CASE("import: an OCI archive, and a docker archive that moves a tag") {
  SKIP_WITHOUT_ROOT();
  FakeRegistry registry;
  Store s;
  std::vector<testing::TarEntry> entries;
  for (const auto& [digest, bytes] : registry.blobs)
    entries.push_back({"blobs/sha256/" + digest.substr(7), '0', bytes});
  Json index = {{"schemaVersion", 2},
                {"manifests", Json::array({{{"digest", crypt::sha256_digest(registry.index_text)},
                                            {"size", 1},
                                            {"annotations", {{"io.containerd.image.name", "example.test/app:1"}}}}})}};
  entries.push_back({"index.json", '0', index.dump()});
  REQUIRE(os::write_file_atomic(s.path + "/oci.tar", testing::make_tar(entries)));
  auto images = import_archive(*s.store, s.path + "/oci.tar");
  REQUIRE_MESSAGE(images, images.error().message);
  CHECK((*images)[0].repo_tags == std::vector<std::string>{"example.test/app:1"});
  testing::TestImage other{{testing::make_tar({{"other", '0', "x"}})}, "{}", "example.test/app:1"};
  REQUIRE(os::write_file_atomic(s.path + "/docker.tar", testing::make_docker_archive(other)));
  auto moved = import_archive(*s.store, s.path + "/docker.tar");
  REQUIRE_MESSAGE(moved, moved.error().message);
  CHECK(s.store->find("example.test/app:1")->id == (*moved)[0].id);
  CHECK(s.store->list().size() == 2);
  // Pins are kept, and are exactly what was said last.
  REQUIRE(s.store->pin({(*images)[0].id, "sha256:unknown"}));
  auto again = ImageStore::open(s.path + "/images", ImageStore::Role::kGuest);
  CHECK((*again)->find((*images)[0].id)->pinned);
  CHECK_FALSE((*again)->find((*moved)[0].id)->pinned);
  REQUIRE(s.store->pin({(*moved)[0].id}));
  CHECK_FALSE(s.store->find((*images)[0].id)->pinned);
  CHECK(s.store->find((*moved)[0].id)->pinned);
  REQUIRE(import_archive(*s.store, s.path + "/oci.tar"));
  CHECK(s.store->find((*images)[0].id)->pinned);  // The tag has brought its pin along.
  REQUIRE(import_archive(*s.store, s.path + "/docker.tar"));
  CHECK_FALSE(s.store->find((*images)[0].id)->pinned);  // And it takes it away again.
  REQUIRE(os::write_file_atomic(s.path + "/none.tar", testing::make_tar({{"readme", '0', "x"}})));
  CHECK_FALSE(import_archive(*s.store, s.path + "/none.tar"));
  CHECK(os::list_directory(s.path + "/images/tmp")->empty());
}

TEST_CASE("pull: a token server that takes only POST, and a local registry without TLS that has TLS settings") {
  SKIP_WITHOUT_ROOT();
  FakeRegistry registry;
  Store s;
  registry.only_oauth = true;
  RegistryOptions options;
  options.configs["*"].tls = {.insecure_skip_verify = true, .given = true};
  const auto info = pull_image(*s.store, options, registry.domain + "/team/app:1", kGood);
  REQUIRE_MESSAGE(info, info.error().message);
  options.configs["*"].tls.insecure_skip_verify = false;
  CHECK(oci::endpoints_of(options, registry.domain, "team/app").size() == 1);
}

TEST_CASE("pull: it waits for a busy registry, but not for a busy mirror") {
  SKIP_WITHOUT_ROOT();
  FakeRegistry mirror, registry;
  Store s;
  RegistryOptions options;
  options.mirrors[registry.domain].endpoints = {"http://" + mirror.domain};
  mirror.busy_answers = 10;
  registry.busy_answers = 1;
  CHECK(pull_image(*s.store, options, registry.domain + "/team/app:1", kGood));
  CHECK(mirror.busy_answers == 9);
  Store empty;
  registry.outage = 404;
  CHECK(pull_image(*empty.store, options, registry.domain + "/team/app:1", kGood).error().retry_after_s == 1);
  mirror.busy_answers = 1;
  mirror.busy_path = "/blobs/";
  CHECK_MESSAGE(pull_image(*empty.store, options, registry.domain + "/team/app:1", kGood),
                "unless it has the manifest");
}

TEST_CASE("pull: the outage of a mirror is reported as such, although the registry does not know the stored image") {
  SKIP_WITHOUT_ROOT();
  FakeRegistry mirror, registry;
  Store s;
  RegistryOptions options;
  options.mirrors[registry.domain].endpoints = {"http://" + mirror.domain};
  options.configs[mirror.domain].auth = {"user", "secret", "", ""};
  const std::string image = registry.domain + "/team/app:1";
  const auto reason = [&](int of_mirror, int of_registry, const std::vector<RegistryAuth>& auths = {}) {
    mirror.outage = of_mirror;
    registry.outage = of_registry;
    const auto pulled = pull_image(*s.store, options, image, auths);
    REQUIRE(!pulled);
    return pulled.error().reason;
  };
  CHECK(reason(503, 404) == Reason::kNotFound);  // nothing is stored yet
  mirror.outage = 0;
  REQUIRE(pull_image(*s.store, options, image, {}));
  CHECK(reason(503, 404) == Reason::kServiceUnavailable);
  CHECK(reason(429, 401) == Reason::kTooManyRequests);
  CHECK(reason(503, 403) == Reason::kServiceUnavailable);
  CHECK(reason(404, 404) == Reason::kNotFound);
  // A refusal of credentials stands.
  CHECK(reason(503, 401, {{"user", "revoked", "", "", "a/secret"}}) == Reason::kUnauthorized);
  options.configs[registry.domain].auth = {"user", "revoked", "", ""};
  CHECK(reason(503, 401) == Reason::kUnauthorized);
}
