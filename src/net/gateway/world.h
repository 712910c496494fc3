// World: all that the resolution reads, and the rules by which one object may refer to another.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "kube/api/gvr.h"
#include "kube/api/object.h"

namespace skerry::gateway {

inline constexpr char kGroup[] = "gateway.networking.k8s.io", kController[] = "skerry.io/gateway";
// Ends the message of a Gateway's Accepted condition, because its status has no field that names the controller.
inline constexpr char kAcceptedBySkerry[] = "accepted by skerry.io/gateway";

// An object of the Gateway API.
struct Item {
  api::Gvr gvr;
  Json object;
  std::string kind = json::str(object, "kind");
  std::string ns = json::str(object, {"metadata", "namespace"}), name = json::str(object, {"metadata", "name"});

  std::string key() const { return api::make_key(ns, name); }
  const Json& spec(std::string_view field) const { return json::find(object, {"spec", field}); }
  const Json& status() const { return json::find(object, "status"); }
};

// Why a condition is not as it should be. Without a reason: it is.
struct Fault {
  std::string reason{}, message{};

  explicit operator bool() const { return !reason.empty(); }
  void note(const Fault& other) {  // the first one stays
    if (reason.empty()) *this = other;
  }
};

// What a reference has to lead to, and the reasons where it does not.
struct Referent {
  const char* kind;
  const api::Gvr& gvr;
  const char *wrong_kind, *missing;
  bool needs_grant = true;  // in another namespace
};

struct Found {
  std::string key{};
  Json object{};
  Fault fault{};
};

// What is left of a bound, for all namespaces together and for each: no tenant uses up that of the others.
class Room {
 public:
  Room(size_t for_all, size_t for_each) : left_(for_all), for_each_(for_each) {}
  bool take(const std::string& ns, size_t amount);

 private:
  size_t left_, for_each_;
  std::map<std::string, size_t> taken_;
};

// About what this text takes once it is parsed: small values take many times their size.
size_t memory_as_json(std::string_view text);

// For the text of the authorities that listeners name, each time that they do; and the same for policies.
inline Room room_for_authorities() { return {16 << 20, 2 << 20}; }

struct World {
  std::vector<Item> items{};  // the oldest first, then by key: the order in which conflicts are decided
  // Namespaces, Services, Secrets and ConfigMaps. Null: there is none.
  std::function<Json(const api::Gvr&, const std::string& key)> find{};
  std::function<Status(const Json& secret)> check_certificate{};
  std::map<std::string, std::string> troubles{};  // why a Gateway's Service or plan could not be written, by its key
  std::string now{};
  std::vector<std::string> features{};  // by supported_features()
  bool has_load_balancer = false;       // Skerry's own is enabled, so every Service gets its decision

  // Into another namespace only by a ReferenceGrant; without one it is not told whether the object exists.
  Found follow(const Item& from, const Json& reference, const Referent& referent) const;
  // The PEM text of those ConfigMaps that have some; `fault` is that of the first that has none.
  std::string authorities(const Item& from, const Json& references, const char* wrong_kind, Fault& fault, Room& room,
                          const std::string& payer) const;
  // `namespaces` is of allowedRoutes or allowedListeners of an object in `home`.
  bool admits(const Json& namespaces, const char* by_default, const std::string& home, const std::string& ns) const;
};

// Is there a name that both stand for? Either may be a wildcard, or empty for all.
bool hosts_meet(std::string_view a, std::string_view b);

}  // namespace skerry::gateway
