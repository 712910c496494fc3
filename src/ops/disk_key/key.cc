#include "ops/disk_key/key.h"

#include "lib/base/checksum.h"
#include "lib/base/strings.h"
#include "lib/crypto/box.h"
#include "lib/crypto/primitives.h"
#include "lib/os/file_cipher.h"

namespace skerry::disk_key {
namespace {

constexpr size_t kIdDigits = 48, kHeaderBytes = os::kEncryptedMagic.size() + kIdDigits;

bool is_hex(std::string_view text, size_t digits) {
  return text.size() == digits && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::string header_id(std::string_view bytes) {
  if (!bytes.starts_with(os::kEncryptedMagic)) return "";
  const std::string_view id = bytes.substr(os::kEncryptedMagic.size(), kIdDigits);
  return is_hex(id, kIdDigits) ? std::string(id) : "";
}

}  // namespace

bool is_fingerprint(std::string_view text) { return is_hex(text, 32); }

std::string id_in(std::string stored) { return header_id(without_checksum(std::move(stored)).value_or("")); }

Result<Key> Key::parse(const std::string& machine, std::string_view text) {
  Key key{machine, to_lower(trim(text))};
  if (!is_hex(key.secret, 64)) return Error(Reason::kBadRequest, "a recovery key has 64 hexadecimal digits");
  return key;
}

std::string Key::id() const { return machine + hex_encode(crypt::hmac_sha256(secret, "id")).substr(0, 16); }

Result<std::string> Key::encrypt(std::string_view text) const {
  SystemRandom random;
  const std::string box =
      TRY(crypt::seal(crypt::Method::kAesGcm, crypt::hmac_sha256(secret, "files"), machine, text, random));
  return with_checksum(std::string(os::kEncryptedMagic) + id() + box);
}

Result<std::string> Key::decrypt(std::string stored) const {
  const Error damaged(Reason::kGone, "it is damaged");
  const std::string bytes = without_checksum(std::move(stored)).value_or(""), writer = header_id(bytes);
  if (writer.empty()) return damaged;
  if (writer != id())
    return Error(Reason::kConflict, "it is encrypted with the key of the machine " + machine_of(writer));
  auto text = crypt::unseal(crypt::Method::kAesGcm, crypt::hmac_sha256(secret, "files"), machine,
                            std::string_view(bytes).substr(kHeaderBytes));
  if (!text) return damaged;
  return text;
}

}  // namespace skerry::disk_key
