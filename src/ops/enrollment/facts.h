// Facts: what a new machine tells the hub about itself. Only its keys can be proved. A value.
#pragma once

#include <string>
#include <vector>

#include "lib/json/json.h"
#include "node/join/endorsement.h"

namespace skerry::enrollment {

inline constexpr char kFeatureName[] = "enrollment";
// The purposes of what is sealed to a machine's key.
inline constexpr char kChallenge[] = "challenge", kAssignment[] = "assignment", kJoin[] = "join",
                      kRecoveryKey[] = "recoveryKey";
inline constexpr size_t kMaxMacs = 16;

struct Facts {
  // Texts become short lines of printable ASCII.
  static Result<Facts> from_json(const Json& value);
  Json to_json() const;
  // {fingerprint, serial, macs, hostname, tpm}, as a Machine's spec has them. It leaves out what is empty.
  Json identifiers() const;
  std::string fingerprint() const;

  std::string public_key{};
  std::string site_key_hash{};  // for the Site, if this machine creates its cluster
  std::string serial{}, hostname{};
  std::vector<std::string> macs{};
  identity::Endorsement tpm{};
  std::string problem{};     // with its TPM, or with its last assignment
  bool seals = false;        // Its TPM can seal a disk key.
  bool has_volumes = false;  // An uninstall has kept them.
  std::string locked{};      // If it asks only for a recovery key: the fingerprint with which its disk has enrolled.
};

}  // namespace skerry::enrollment
