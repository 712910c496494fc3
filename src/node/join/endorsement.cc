// The machine's side of endorsement.h.
#include "node/join/endorsement.h"

#include <algorithm>

#include "lib/crypto/sha256.h"
#include "node/join/tpm.h"
#include "node/join/tpm_device.h"

namespace skerry::identity {
namespace {

using tpm::four;
using tpm::sized;
using tpm::TpmDevice;
using tpm::two;

constexpr uint32_t kActivateCredential = 0x147, kNvRead = 0x14e, kPolicySecret = 0x151, kNvReadPublic = 0x169,
                   kStartAuthSession = 0x176;
constexpr uint32_t kNoHandle = 0x40000007, kEndorsementHierarchy = 0x4000000b, kCertificateIndex = 0x01c00002;
constexpr size_t kModulusBytes = 256, kNvReadBytes = 512, kMaxCertificateBytes = 4096;

// Template L-1 of the "TCG EK Credential Profile".
Result<TpmDevice::Loaded> load_endorsement_key(TpmDevice& chip) {
  constexpr uint32_t kRsa = 0x01, kAttributes = 0x300b2;
  const std::string policy =
      crypt::sha256(crypt::sha256(std::string(32, '\0') + four(kPolicySecret) + four(kEndorsementHierarchy)));
  std::string public_area = two(kRsa) + two(tpm::kSha256) + four(kAttributes) + sized(policy);
  for (const uint32_t word : {tpm::kAes, 128U, tpm::kCfb, tpm::kNull, 2048U}) public_area += two(word);
  public_area += four(0) + sized(std::string(kModulusBytes, '\0'));
  return chip.load({tpm::kCreatePrimary, {kEndorsementHierarchy}, tpm::creation("", public_area)});
}

Result<std::string> first_parameter(std::string_view parameters) { return std::string(TRY(take_sized(parameters))); }

// For a modulus of 2048 bits and the exponent 65537.
std::string rsa_public_key_info(const std::string& modulus) {
  using namespace std::string_literals;
  const auto element = [](char tag, const std::string& content) { return tag + ("\x82" + sized(content)); };
  const std::string rsa_encryption = "\x30\x0d\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01\x01\x05\x00"s;
  const std::string key = element(0x30, element(0x02, '\0' + modulus) + "\x02\x03\x01\x00\x01"s);
  return element(0x30, rsa_encryption + element(0x03, '\0' + key));
}

Result<std::string> read_endorsement_certificate(TpmDevice& chip) {
  const std::string described = TRY(chip.call({.code = kNvReadPublic, .handles = {kCertificateIndex}, .sessions = {}}));
  const std::string index = TRY(first_parameter(described));
  const size_t size = index.size() < 2 ? 0 : tpm::number_in(index.substr(index.size() - 2));
  std::string certificate;
  for (size_t offset = 0; offset < std::min(size, kMaxCertificateBytes); offset += kNvReadBytes) {
    const std::string part = TRY(chip.call(
        {kNvRead, {kCertificateIndex, kCertificateIndex}, two(std::min(kNvReadBytes, size - offset)) + two(offset)}));
    certificate += TRY(first_parameter(part));
  }
  return certificate;
}

}  // namespace

Result<Endorsement> read_endorsement(const std::string& device) {
  TpmDevice chip;
  TRY(chip.open(device));
  const TpmDevice::Loaded storage = TRY(chip.load_storage_key()), key = TRY(load_endorsement_key(chip));
  const std::string storage_area = TRY(first_parameter(storage.parameters)),
                    key_area = TRY(first_parameter(key.parameters));
  if (key_area.size() < kModulusBytes) return internal_error("the TPM's endorsement key is too short");
  return Endorsement{.key = rsa_public_key_info(key_area.substr(key_area.size() - kModulusBytes)),
                     .certificate = read_endorsement_certificate(chip).value_or(""),
                     .object_name = two(tpm::kSha256) + crypt::sha256(storage_area)};
}

Result<std::string> activate_credential(const std::string& device, std::string_view credential) {
  constexpr char kPolicySession = 1;
  TpmDevice chip;
  TRY(chip.open(device));
  const uint32_t storage = TRY(chip.load_storage_key()).handle, key = TRY(load_endorsement_key(chip)).handle;
  const std::string start =
      sized(SystemRandom().bytes(16)) + sized("") + kPolicySession + two(tpm::kNull) + two(tpm::kSha256);
  const uint32_t session = TRY(chip.load({kStartAuthSession, {kNoHandle, kNoHandle}, start, {}})).handle;
  TRY(chip.call({kPolicySecret, {kEndorsementHierarchy, session}, sized("") + sized("") + sized("") + four(0)}));
  const std::string answer =
      TRY(chip.call({kActivateCredential, {storage, key}, std::string(credential), {tpm::kPasswordSession, session}}));
  return first_parameter(answer);
}

}  // namespace skerry::identity
