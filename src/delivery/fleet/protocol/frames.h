// What site and hub say to each other: frames on one TLS connection that the site has opened (../README.md).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::fleet {

inline constexpr char kProtocol[] = "skerry-fleet/1";
// The name in every hub's certificate. A hub is known by its authority, under whatever address.
inline constexpr char kHubName[] = "hub.skerry.invalid";
// Below the minute after which load balancers forget a connection, and the hub's kernel begins to probe it.
inline constexpr seconds kHeartbeat{50}, kLongestHeartbeat{3600};
inline constexpr size_t kChunkBytes = 16 << 10;  // what a broken connection loses at most
inline constexpr size_t kWantsAtOnce = 8;
inline constexpr size_t kMaxFrameBytes = 260 << 10;

// On the port for sites, a new machine posts at most so many bytes here.
inline constexpr char kEnrollPath[] = "/enroll";
inline constexpr int64_t kMaxEnrollBytes = 16 << 10;

// One that is not known is skipped.
enum class FrameType : char {
  // From the site.
  kBeat = 'b',    // empty, and not answered
  kRules = 'u',   // PlanFacts::rules, packed
  kRoom = 'm',    // PlanFacts::room, packed
  kReport = 'r',  // report.h
  kWant = 'w',
  kAccessReply = 'a',   // site_access
  kInventory = 'i',     // inventory
  kProbe = 'p',         // empty; only after the hub has asked for probes
  kTrustedKeys = 'k',   // TrustedCards::ids()
  kSecretsState = 's',  // site_secrets
  kJoinReply = 'j',     // enrollment
  kPassphraseId = 'd',  // enrollment
  // From the hub.
  kWelcome = 'W',           // {"rules": digest, "room": digest} of those that it has
  kOrder = 'O',             // order.h
  kChunk = 'C',             // packed; answers the oldest Want
  kRefusal = 'X',           // why the connection ends
  kAccessRequest = 'A',     // site_access
  kInventoryRequest = 'I',  // inventory
  kSecrets = 'S',           // site_secrets
  kJoinRequest = 'J',       // enrollment
  kProbeReply = 'P',        // empty
  kHubState = 'H',          // {"addresses": [URL], "keys": KeyHistory, "probe": bool}, each only when it changes
};

struct Frame {
  FrameType type{};
  std::string body{};
};
// The type, three bytes of length with the highest first, the body.
std::string encode_frame(FrameType type, std::string_view body = "");
// Removes the first frame from `input`, if that has all of it.
Result<std::optional<Frame>> take_frame(std::string& input);

std::string pack(std::string_view text);  // gzip: http::gunzip() undoes it

// A chunk of the tree that an order names. A site has no way to name anything else.
struct Want {
  int64_t order = 0;          // its sequence. Once there is a later one, this is not answered
  std::string application{};  // "": the index of applications
  std::string path{};         // "": the application's listing
  uint64_t offset = 0;

  std::string encode() const;
  static Result<Want> parse(std::string_view text);
};

}  // namespace skerry::fleet
