// TpmDevice: sends commands to a TPM 2, and flushes what they have loaded. It blocks, and belongs to one thread.
//
// Numbers and layouts are those of "TPM 2.0 Library", parts 2 and 3.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/os/fd.h"

namespace skerry::identity::tpm {

inline constexpr uint32_t kCreatePrimary = 0x131, kPasswordSession = 0x40000009;
inline constexpr uint32_t kAes = 0x06, kSha256 = 0x0b, kNull = 0x10, kCfb = 0x43;
// fixedTPM, fixedParent, userWithAuth and noDA. Without the last, power cuts would lead to a lockout.
inline constexpr uint32_t kFixedObject = 0x452;

inline std::string two(size_t n) { return {static_cast<char>(n >> 8), static_cast<char>(n)}; }
inline std::string four(size_t n) { return two(n >> 16) + two(n); }
inline std::string sized(std::string_view bytes) { return two(bytes.size()).append(bytes); }
uint32_t number_in(std::string_view bytes);

// The parameters of Create and CreatePrimary.
inline std::string creation(std::string_view secret, const std::string& public_area) {
  return sized(sized("") + sized(secret)) + sized(public_area) + sized("") + four(0);
}

class TpmDevice {
 public:
  struct Command {
    uint32_t code = 0;
    std::vector<uint32_t> handles{};
    std::string parameters{};
    std::vector<uint32_t> sessions{kPasswordSession};  // All passwords are empty.
  };
  struct Loaded {
    uint32_t handle = 0;
    std::string parameters{};
  };

  TpmDevice() = default;
  TpmDevice(const TpmDevice&) = delete;
  TpmDevice& operator=(const TpmDevice&) = delete;
  ~TpmDevice();

  // `device` is /dev/tpmrm0, or the socket of an emulator.
  Status open(const std::string& device);
  // Returns the response from its parameters on.
  Result<std::string> call(const Command& command);
  // For a command that returns the handle of an object or a session.
  Result<Loaded> load(const Command& command);
  // The same key each time, until the TPM is cleared.
  Result<Loaded> load_storage_key();

 private:
  Result<Loaded> run(const Command& command, size_t handle_bytes);
  Result<std::string> exchange(const std::string& request, int timeout_ms);

  os::Fd fd_;
  std::vector<uint32_t> loaded_;
};

}  // namespace skerry::identity::tpm
