#include "kube/auth/k3s_password.h"

#include <charconv>
#include <mutex>

#include "kube/auth/openssl.h"
#include "kube/auth/tokens.h"
#include "lib/base/hash.h"
#include "lib/base/strings.h"

namespace skerry::auth {
namespace {

constexpr int64_t kMaxScryptLogN = 15, kMaxScryptR = 8;
constexpr size_t kScryptKeyBytes = 64, kMaxK3sHashLength = 256;
constexpr uint64_t kMaxScryptMemory = 33 << 20;

std::optional<std::string> decode_salt(std::string_view hex) {
  if (hex.empty() || hex.size() % 2 != 0) return std::nullopt;
  std::string salt;
  for (; !hex.empty(); hex.remove_prefix(2)) {
    uint8_t byte = 0;
    if (std::from_chars(hex.data(), hex.data() + 2, byte, 16).ptr != hex.data() + 2) return std::nullopt;
    salt += static_cast<char>(byte);
  }
  return salt;
}

}  // namespace

std::string k3s_password_secret(std::string_view node) { return std::string(node) + ".node-password.k3s"; }

std::optional<K3sPasswordHash> K3sPasswordHash::parse(std::string_view text) {
  if (text.size() > kMaxK3sHashLength) return std::nullopt;
  const auto fields = split(text, ':');
  if (fields.size() != 6 || fields[0] != "$1" || fields[4] != "1") return std::nullopt;
  const int64_t log_n = parse_int(fields[2]).value_or(0), r = parse_int(fields[3]).value_or(0);
  if (log_n < 1 || log_n > kMaxScryptLogN || r < 1 || r > kMaxScryptR) return std::nullopt;
  const auto salt = decode_salt(fields[1]), key = base64_decode(std::string(fields[5]) + "==");  // k3s does not pad.
  if (!salt || !key || key->size() != kScryptKeyBytes) return std::nullopt;
  return K3sPasswordHash{*salt, *key, uint64_t{1} << log_n, static_cast<uint64_t>(r)};
}

Result<bool> K3sPasswordHash::matches(std::string_view password) const {
  static std::mutex one_at_a_time;
  const std::lock_guard lock(one_at_a_time);
  std::string derived(kScryptKeyBytes, '\0');
  if (EVP_PBE_scrypt(password.data(), password.size(), unsigned_bytes(salt), salt.size(), n, r, 1, kMaxScryptMemory,
                     reinterpret_cast<unsigned char*>(derived.data()), derived.size()) != 1)
    return openssl_error("checking a node password");
  return equal_secrets(derived, key);
}

}  // namespace skerry::auth
