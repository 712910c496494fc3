#include "ops/enrollment/facts.h"

#include "delivery/fleet/layout/declarations.h"
#include "delivery/fleet/protocol/report.h"
#include "lib/base/strings.h"
#include "lib/crypto/sealed_box.h"
#include "lib/crypto/sha256.h"
#include "ops/disk_key/key.h"

namespace skerry::enrollment {

Result<Facts> Facts::from_json(const Json& value) {
  const auto bytes = [&](const char* key) { return base64_decode(json::str(value, key)).value_or(""); };
  const auto line = [&](const char* key, size_t most) { return fleet::short_line(json::str(value, key), most); };
  Facts facts{.public_key = bytes("key"),
              .site_key_hash = json::str(value, "siteKeyHash"),
              .serial = line("serial", 128),
              .hostname = line("hostname", 64),
              .tpm = {bytes("tpmKey"), bytes("tpmCertificate"), bytes("tpmName")},
              .problem = line("problem", 300),
              .seals = json::boolean(value, "seals"),
              .has_volumes = json::boolean(value, "hasVolumes"),
              .locked = json::str(value, "locked")};
  if (!facts.locked.empty() && !disk_key::is_fingerprint(facts.locked))
    return Error(Reason::kBadRequest, "locked must be a fingerprint");
  for (const std::string& text : json::strings(json::find(value, "macs")))
    if (std::string mac = fleet::canonical_mac(text); !mac.empty() && facts.macs.size() < kMaxMacs)
      facts.macs.push_back(std::move(mac));
  if (facts.public_key.size() != crypt::kX25519KeyBytes || facts.site_key_hash.size() != 64 ||
      facts.site_key_hash.find_first_not_of("0123456789abcdef") != std::string::npos)
    return Error(Reason::kBadRequest, "the enrollment request lacks the machine's keys");
  return facts;
}

Json Facts::to_json() const {
  return json::object_of("key", base64_encode(public_key), "siteKeyHash", site_key_hash, "serial", serial, "hostname",
                         hostname, "macs", macs, "tpmKey", base64_encode(tpm.key), "tpmCertificate",
                         base64_encode(tpm.certificate), "tpmName", base64_encode(tpm.object_name), "problem", problem,
                         "seals", seals, "hasVolumes", has_volumes, "locked", locked);
}

Json Facts::identifiers() const {
  Json value = json::object_of("fingerprint", fingerprint(), "macs", macs);
  if (!serial.empty()) value["serial"] = serial;
  if (!hostname.empty()) value["hostname"] = hostname;
  if (!tpm.key.empty()) value["tpm"] = crypt::sha256_hex(tpm.key);
  return value;
}

std::string Facts::fingerprint() const { return crypt::sha256_hex(public_key).substr(0, 32); }

}  // namespace skerry::enrollment
