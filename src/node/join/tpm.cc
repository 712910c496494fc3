#include "node/join/tpm.h"

#include "node/join/tpm_device.h"

namespace skerry::identity {
namespace {

constexpr uint32_t kCreate = 0x153, kLoad = 0x157, kUnseal = 0x15e, kKeyedHash = 0x08;

}  // namespace

Result<std::string_view> take_sized(std::string_view& bytes) {
  const size_t size = tpm::number_in(bytes.substr(0, 2));
  if (bytes.size() < 2 + size) return internal_error("the TPM's answer is too short");
  const std::string_view taken = bytes.substr(2, size);
  bytes.remove_prefix(2 + size);
  return taken;
}

namespace {

Result<std::string> create_sealed_object(const std::string& device, std::string_view secret) {
  using namespace tpm;
  TpmDevice chip;
  TRY(chip.open(device));
  const uint32_t parent = TRY(chip.load_storage_key()).handle;
  const std::string kind = two(kKeyedHash) + two(kSha256) + four(kFixedObject) + sized("") + two(kNull) + sized("");
  const std::string answer = TRY(chip.call({kCreate, {parent}, creation(secret, kind)}));
  std::string_view rest = answer;
  const std::string_view hidden = TRY(take_sized(rest)), open = TRY(take_sized(rest));
  return sized(hidden) + sized(open);
}

}  // namespace

Result<std::string> seal_to_tpm(const std::string& device, std::string_view secret) {
  std::string sealed = TRY(create_sealed_object(device, secret));
  if (TRY(unseal_from_tpm(device, sealed)) != secret)
    return internal_error("the TPM cannot unseal the key that it sealed");
  return sealed;
}

Result<std::string> unseal_from_tpm(const std::string& device, std::string_view sealed) {
  tpm::TpmDevice chip;
  TRY(chip.open(device));
  const uint32_t parent = TRY(chip.load_storage_key()).handle;
  const uint32_t object = TRY(chip.load({kLoad, {parent}, std::string(sealed)})).handle;
  const std::string answer = TRY(chip.call({kUnseal, {object}}));
  std::string_view rest = answer;
  return std::string(TRY(take_sized(rest)));
}

}  // namespace skerry::identity
