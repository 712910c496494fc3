#include "delivery/fleet/hub/identity.h"

#include <doctest/doctest.h>

#include "delivery/fleet/hub/key_rotation.h"
#include "delivery/fleet/hub/keyring.h"
#include "delivery/fleet/replication/secret_data.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/base/testing/unreadable.h"
#include "lib/os/checked_file.h"
#include "lib/os/files.h"

namespace skerry::fleet::identity_test {

HubIdentity new_identity() { return HubIdentity::from_keys(HubKeys::generate().value()).value(); }
HubIdentity rotated(const HubIdentity& from) { return from.with_next_keys().value().with_old_keys_retired().value(); }

TEST_CASE("hub keys: a site trusts both keys during a rotation, and only the new ones after it") {
  const HubIdentity first = new_identity();
  const HubIdentity rotating = first.with_next_keys().value();
  const HubIdentity second = rotating.with_old_keys_retired().value();
  CHECK(rotating.card == first.card);
  CHECK(follow_key_history(first.trusted(), rotating.history) == TrustedCards{first.card, second.card});
  CHECK(follow_key_history(rotating.trusted(), second.history) == TrustedCards{second.card});
  CHECK(follow_key_history(first.trusted(), rotated(second).history).current != second.card);
  CHECK_FALSE(rotating.with_next_keys());
  CHECK_FALSE(second.with_old_keys_retired());
}

TEST_CASE("hub keys: an old or altered history does not change what a site trusts") {
  const HubIdentity first = new_identity(), second = rotated(first), other = rotated(new_identity());
  CHECK(follow_key_history(second.trusted(), first.history) == second.trusted());
  CHECK(follow_key_history(second.trusted(), first.with_next_keys().value().history) == second.trusted());
  CHECK(follow_key_history(first.trusted(), other.history) == first.trusted());

  KeyHistory altered = second.history;
  altered[1].endorsement = other.history[1].endorsement;
  CHECK(follow_key_history(first.trusted(), altered) == first.trusted());
  altered = second.history;
  altered[1].activation = altered[1].endorsement;
  CHECK(follow_key_history(first.trusted(), altered).current == first.card);
}

TEST_CASE("hub keys: a hub cannot make another hub's card its successor") {
  const HubIdentity first = new_identity(), second = rotated(first), other = new_identity();
  CHECK(is_same_hub(first.card, second.card, second.history));
  CHECK(is_same_hub(second.card, first.card, second.history));
  KeyHistory claimed = first.history;
  claimed.push_back({other.card, sign_key_statement(KeyStatement::kEndorsement, other.card, first.key.get()).value()});
  CHECK_FALSE(is_same_hub(first.card, other.card, claimed));
}

TEST_CASE("hub keys: the files of older versions always hold the keys in use") {
  const test_support::TempDir dir;
  REQUIRE(os::make_dirs(dir.path() + "/tls"));
  const HubIdentity first = HubIdentity::open(dir.path()).value(), second = rotated(first);
  CHECK(HubIdentity::open(dir.path()).value().card == first.card);
  REQUIRE(second.save(dir.path()));
  CHECK(HubIdentity::open(dir.path()).value().encode() == second.encode());
  CHECK((second.supersedes(first) && !first.supersedes(second) && !second.supersedes(new_identity())));
  REQUIRE(os::remove_file(dir.path() + "/tls/hub-identity.json"));
  CHECK(card_id(HubIdentity::open(dir.path()).value().card) == card_id(second.card));
}

TEST_CASE("hub keys: a restored Secret does not replace later keys that cannot be read") {
  struct OneSecret final : client::Client {
    Json secret = {{"metadata", {{"name", kHubIdentitySecret}, {"resourceVersion", "1"}}}};
    Result<api::Response> send(api::Request) override {
      return api::Response{200, api::Object::from_json(secret), {}, {}};
    }
    Result<std::unique_ptr<api::Watch>> watch(api::Request, api::WatchHandler) override {
      return internal_error("the keyring does not watch");
    }
  } client;
  const test_support::TempDir dir;
  const HubIdentity first = new_identity(), second = rotated(first);
  set_secret_value(client.secret, "identity.json", first.encode());
  REQUIRE(os::make_dirs(dir / "tls"));
  REQUIRE(second.save(dir.path()));
  HubKeyring keyring(client, dir.path(), true);
  {
    const test_support::Unreadable fault(dir / "tls/hub-identity.json");
    CHECK_FALSE(keyring.load());
  }
  {
    const test_support::Unreadable fault(dir / "tls");
    CHECK_FALSE(keyring.load());
    CHECK_FALSE(HubIdentity::exists(dir.path()));
  }
  REQUIRE(keyring.load());
  CHECK(keyring.current()->card == second.card);
  REQUIRE(os::remove_checked(dir / "tls/hub-identity.json"));
  REQUIRE(os::write_file_atomic(dir / "tls/hub-identity.json", "damaged"));
  CHECK(keyring.load());
}

TEST_CASE("hub keys: the status names each site that lacks the new keys, and why") {
  const HubIdentity first = new_identity(), rotating = first.with_next_keys().value();
  const std::vector<SiteTrust> sites{{"done", rotating.trusted().ids(), false},
                                     {"slow", first.trusted().ids(), true},
                                     {"away", first.trusted().ids(), false},
                                     {"old", "", true}};
  CHECK(check_may_retire(key_status(first, sites)));
  const Json status = key_status(rotating, sites);
  std::string lacking;
  for (const Json& site : status["lacking"]) lacking += json::str(site, "name") + ":" + json::str(site, "reason") + " ";
  CHECK(lacking == "slow:Pending away:Offline old:NeedsUpgrade ");
  CHECK_FALSE(check_may_retire(status));
}

}  // namespace skerry::fleet::identity_test
