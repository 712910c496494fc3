#include <doctest/doctest.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#include "delivery/fleet/hub/publisher.h"
#include "delivery/fleet/site/decisions.h"
#include "delivery/fleet/site/transfer.h"
#include "kube/auth/openssl.h"
#include "lib/os/file_cipher.h"
#include "lib/os/files.h"

namespace skerry::fleet {
namespace {

struct TransferRig {
  static std::string new_folder() {
    char name[] = "/tmp/skerry-transfer-XXXXXX";
    return ::mkdtemp(name);
  }
  ~TransferRig() { (void)os::remove_tree(folder); }

  // Two applications, of which one takes seven chunks.
  void publish(const std::string& revision, const std::string& small) {
    const auto map = [](const std::string& name, const std::string& text) {
      return "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: " + name + "}\ndata: {text: " + text + "}\n";
    };
    const auto commit = tree::Tree::of({{"fleet.yaml", "applications: [{name: a, path: a}, {name: b, path: b}]"},
                                        {"a/map.yaml", map("a", std::string(100000, 'x'))},
                                        {"b/map.yaml", map("b", small)}});
    REQUIRE(Commit({commits}, {revision, "fleet.yaml", commit}).save());
    Mutex lock;
    const std::lock_guard held(lock);
    const tree::Tree index = hub.prepare(revision, site, lock, [] { return true; }).value();
    order = {index.digest(), index.listing().size(), revision};
  }
  // One life of a site's process, which ends after one chunk. False: nothing was missing.
  Result<bool> live() {
    tree::Store store(folder + "/site");
    Transfer transfer(store, folder + "/parts", order);
    const auto wants = TRY(transfer.wants());
    if (transfer.is_done()) return false;
    last = wants.front();
    TRY(transfer.take(hub.chunk(order.revision, site, order.tree, last).value()));
    return true;
  }
  int lives_needed() {
    int lives = 0;
    while (live().value() && lives < 100) ++lives;
    return lives;
  }

  const std::string folder = new_folder();
  CommitStore commits{folder + "/hub"};
  Publisher hub{{commits}, {}};
  SiteProfile site{"shop"};
  Order order;
  Want last;
};

struct InvertingCipher : os::FileCipher {
  explicit InvertingCipher(std::string covered) : directory(std::move(covered)) {}
  static std::string inverted(std::string text) {
    for (char& byte : text) byte = static_cast<char>(~byte);
    return text;
  }
  bool covers(const std::string& path, Access) const override { return path.starts_with(directory); }
  Result<std::string> encrypt(std::string_view text) const override { return header + inverted(std::string(text)); }
  Result<std::string> decrypt(std::string stored) const override { return inverted(stored.substr(header.size())); }

  const std::string directory, header = std::string(os::kEncryptedMagic) + "nonce";
};

}  // namespace

TEST_CASE_FIXTURE(TransferRig, "site: a sealed machine writes no download in plaintext, and still resumes") {
  os::add_file_cipher(std::make_unique<InvertingCipher>(folder));
  publish("one", "red");
  int lives = 0;
  for (; last.offset < 2 * kChunkBytes; ++lives) REQUIRE(live().value());
  const std::string part = os::read_file(folder + "/parts/" + os::list_directory(folder + "/parts")->front()).value();
  CHECK(part.size() > 3 * kChunkBytes);
  CHECK(part.find("xxxx") == std::string::npos);
  CHECK(lives + lives_needed() == 12);

  struct statfs system {};
  REQUIRE(::fstatfs(tree::Store(folder + "/site").scratch().value().get(), &system) == 0);
  CHECK(system.f_type == TMPFS_MAGIC);
}

TEST_CASE_FIXTURE(TransferRig, "site: no chunk travels twice, though the process ends after each") {
  publish("one", "red");
  CHECK(lives_needed() == 12);  // the index, two listings, the spec that both have, and 7 + 1 of objects
  publish("two", "blue");
  CHECK(lives_needed() == 3);
}

TEST_CASE_FIXTURE(TransferRig, "site: a file of which a part was spoiled is refused, and fetched again") {
  publish("one", "red");
  while (last.offset < 2 * kChunkBytes) REQUIRE(live().value());
  const std::string part = folder + "/parts/" + os::list_directory(folder + "/parts")->front();
  REQUIRE(os::write_file_atomic(part, std::string(3 * kChunkBytes, 0)));
  CHECK(!live());
  CHECK(lives_needed() == 9);
}

TEST_CASE("site: an order is good with its hub's signature, at one site, on one connection, once") {
  const std::string pem = auth::make_private_key().value();
  const auto keys = auth::JwtKey::from_pem(pem).value();
  const Order order{
      .tree = "t", .returns = true, .time_zone = "Asia/Tokyo", .windows = {{.days = 3, .length = seconds(9)}}};
  const std::string token = sign_order(order, {"shop", "n", 2}, auth::parse_private_key(pem)->get()).value();
  CHECK(verify_order(token, {"shop", "n", 2}, keys).value().to_json().dump() == order.to_json().dump());
  for (const Occasion& other : {Occasion{"ship", "n", 2}, {"shop", "m", 2}, {"shop", "n", 3}})
    CHECK(!verify_order(token, other, keys));
  CHECK(!verify_order(token, {"shop", "n", 2}, auth::JwtKey::from_pem(auth::make_private_key().value()).value()));
}

TEST_CASE("site: when it takes a tree") {
  using std::chrono::hours;
  const WallTime noon = *parse_rfc3339("2026-01-05T12:00:00Z");
  const std::vector<MaintenanceWindow> evening{{.from = hours(20), .length = hours(2)}};
  const Delay hold = own_hold({{"reason", "sale"}}, noon);
  const Delay over = own_hold({{"reason", "sale"}, {"until", "2026-01-05T11:00:00Z"}}, noon);
  const struct {
    std::string name;
    Order order;
    SiteNow site;
    bool takes;
  } cases[] = {
      {"not now", {}, {{"a"}, hold}, false},
      {"a hold that is over", {}, {{"a"}, over}, true},
      {"a return while it runs well", {.returns = true}, {{"a"}, hold}, false},
      {"a return while it is broken", {.returns = true}, {{"a"}, hold, true}, true},
      {"half vanishes", {}, {{"a", "b"}}, true},
      {"more vanishes", {}, {{"a", "b", "c"}}, false},
      {"its only one vanishes", {}, {{"b"}}, false},
      {"settings do not count", {}, {{"a", "b", "skerry-node-settings"}}, true},
      {"that is confirmed", {.confirmed = true}, {{"b"}}, true},
      {"outside its window", {.windows = evening}, {{"a"}}, false},
      {"inside, by local time", {.time_zone = "Asia/Tokyo", .windows = evening}, {{"a"}}, true},
      {"from a restored hub", {.made = 1}, {.applications = {"a"}, .last_made = 2}, false},
      {"a rollback beyond what it ran",
       {.tree = "old", .made = 9, .returns = true, .first_made = 1},
       {.applications = {"a"}, .settled = {.tree = "newer", .made = 2}},
       false},
      {"a rollback to a commit that it has missed",
       {.tree = "missed", .made = 9, .returns = true, .first_made = 3},
       {.applications = {"a"}, .settled = {.tree = "old", .made = 2}},
       true},
      {"a second rollback, rendered for other CRDs",
       {.tree = "old too", .made = 9, .returns = true, .first_made = 1},
       {.applications = {"a"}, .settled = {.tree = "old", .made = 5, .returns = true, .first_made = 1}},
       true},
      {"its first", {.windows = evening}, {}, true},
  };
  for (auto one : cases) {
    one.site.time = noon;
    CHECK_MESSAGE(delay_of(one.order, {"a"}, one.site).why.empty() == one.takes, one.name);
  }
}

TEST_CASE("site: a hold that cannot be read is a problem, not the absence of one") {
  CHECK(hold_in(Error(Reason::kNotFound, "not found"), WallTime()).value().why.empty());
  CHECK(hold_in(internal_error("no leader"), WallTime()).error().message.ends_with("no leader"));
}

}  // namespace skerry::fleet
