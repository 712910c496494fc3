#include "ops/enrollment/machine_key.h"

#include <ifaddrs.h>
#include <netpacket/packet.h>

#include <algorithm>

#include "delivery/fleet/layout/declarations.h"
#include "delivery/fleet/protocol/report.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/crypto/primitives.h"
#include "lib/crypto/sealed_box.h"
#include "lib/os/checked_file.h"
#include "lib/os/sysinfo.h"
#include "node/join/tpm.h"

namespace skerry::enrollment {
namespace {

constexpr char kMachineKeyFile[] = "/key.json";
// What firmware has in place of a serial number, in canonical form.
constexpr std::string_view kPlaceholderSerials[] = {
    "",       "123456789",      "1234567890",    "default string",       "n/a",
    "none",   "not applicable", "not specified", "system serial number", "to be filled by o.e.m.",
    "unknown"};

// The device tree ends its texts with NUL.
std::string read_attribute(const std::string& path) {
  const std::string text = os::read_file(path, 4096).value_or("");
  return fleet::short_line(trim(text.substr(0, text.find('\0'))), 128);
}

std::string read_serial() {
  for (const char* path : {"/sys/class/dmi/id/product_serial", "/sys/firmware/devicetree/base/serial-number",
                           "/sys/class/dmi/id/board_serial"})
    if (std::string serial = read_attribute(path);
        std::ranges::count(kPlaceholderSerials, fleet::canonical_serial(serial)) == 0)
      return serial;
  return "";
}

// Those of physical interfaces or, in a container, of all.
std::vector<std::string> read_macs() {
  std::vector<std::string> physical, others;
  ifaddrs* links = nullptr;
  if (::getifaddrs(&links) != 0) return {};
  for (const ifaddrs* link = links; link != nullptr; link = link->ifa_next) {
    if (link->ifa_addr == nullptr || link->ifa_addr->sa_family != AF_PACKET) continue;
    const auto* address = reinterpret_cast<const sockaddr_ll*>(link->ifa_addr);
    if (address->sll_halen != 6) continue;
    const std::string path = std::string("/sys/class/net/") + link->ifa_name;
    std::string mac = fleet::canonical_mac(read_attribute(path + "/bonding_slave/perm_hwaddr"));
    if (mac.empty()) mac = fleet::canonical_mac(hex_encode({reinterpret_cast<const char*>(address->sll_addr), 6}));
    auto& list = os::exists(path + "/device") ? physical : others;
    if (mac != "00:00:00:00:00:00" && list.size() < kMaxMacs) list.push_back(mac);
  }
  ::freeifaddrs(links);
  return physical.empty() ? others : physical;
}

// A passing error must not leave a machine unsealed for good, nor cost it its approved key.
Result<std::string> with_retries(decltype(identity::seal_to_tpm)* command, const std::string& tpm,
                                 std::string_view bytes) {
  auto result = command(tpm, bytes);
  for (int retries = 0; !result && !tpm.empty() && retries < 5; ++retries) {
    LOG_WARN("enroll", "cannot use " << tpm << ": " << result.error().message);
    sleep_for(seconds(1));
    result = command(tpm, bytes);
  }
  return result;
}

// Empty if the TPM has gone, or is not the one that sealed it.
Result<std::string> unseal_machine_key(const std::string& path, const std::string& tpm, std::string_view sealed) {
  if (tpm.empty()) return "";
  const Result<std::string> secret = with_retries(identity::unseal_from_tpm, tpm, sealed);
  if (secret || secret.error().is(Reason::kInvalid)) return secret.value_or("");
  return internal_error("enroll: cannot unseal this machine's key: " + secret.error().message +
                        ". To enroll with a new key, delete " + path);
}

}  // namespace

Facts read_hardware() {
  return {.serial = read_serial(), .hostname = fleet::short_line(os::system_info().hostname), .macs = read_macs()};
}

bool has_machine_key(const std::string& directory) { return os::exists(directory + kMachineKeyFile); }

Result<MachineKey> load_machine_key(const std::string& directory, const Facts& hardware, const std::string& tpm,
                                    Random& random) {
  const std::string path = directory + kMachineKeyFile;
  const Result<std::string> text = os::read_checked(path);
  if (!text && text.error().is(Reason::kInternalError)) return text.error();
  const Json stored = json::parse_json(text.value_or("")).value_or(Json());
  MachineKey key{base64_decode(json::str(stored, "key")).value_or(""), json::boolean(stored, "sealed")};
  const std::vector<std::string> macs = json::strings(json::find(stored, "macs"));
  const bool has_same_interfaces =
      macs.empty() || hardware.macs.empty() || std::ranges::find_first_of(macs, hardware.macs) != macs.end();
  const bool is_same_machine = json::str(stored, "serial") == hardware.serial && has_same_interfaces;
  if (is_same_machine && key.is_sealed) key.secret = TRY(unseal_machine_key(path, tpm, key.secret));
  const bool is_valid = is_same_machine && key.secret.size() == crypt::kX25519KeyBytes;
  if (is_valid && key.is_sealed) return key;
  const std::string secret = random.bytes(crypt::kX25519KeyBytes);
  const auto sealed = with_retries(identity::seal_to_tpm, tpm, secret);
  if (is_valid && !sealed) return key;
  TRY(os::make_dirs(directory, 0700));
  TRY(os::sync_directory(directory + "/.."));
  TRY(os::write_checked(
      path, json::dump(json::object_of("key", base64_encode(sealed.value_or(secret)), "sealed", sealed.has_value(),
                                       "serial", hardware.serial, "macs", hardware.macs))));
  return MachineKey{secret, sealed.has_value()};
}

Status delete_machine_key(const std::string& directory) {
  if (!has_machine_key(directory)) return {};
  // An interrupted write leaves a temporary file, which may have the key.
  for (const std::string& parent : {directory, directory + "/.twins"})
    for (const std::string& name : os::list_directory(parent).value_or(std::vector<std::string>()))
      if (name.starts_with("key.json.tmp")) TRY(os::remove_file(parent + "/" + name));
  TRY(os::remove_checked(directory + kMachineKeyFile));
  return os::sync_directory(directory);
}

std::string site_secret_of(const std::string& machine_key) {
  return hex_encode(crypt::hmac_sha256(machine_key, "site key"));
}

}  // namespace skerry::enrollment
