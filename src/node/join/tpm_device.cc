#include "node/join/tpm_device.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>

#include "lib/base/strings.h"
#include "lib/base/thread.h"

namespace skerry::identity::tpm {
namespace {

constexpr uint32_t kFlushContext = 0x165, kOwner = 0x40000001;
constexpr uint32_t kWithoutSessions = 0x8001, kWithSessions = 0x8002;
constexpr uint32_t kYielded = 0x908, kTesting = 0x90a, kRetry = 0x922;
constexpr uint32_t kFormatOne = 0x80;  // The code names a handle, parameter or session that the TPM refuses.
constexpr uint32_t kEcc = 0x23, kP256 = 3;
constexpr uint32_t kStorageKey = kFixedObject | 0x30020;  // restricted, decrypt and sensitiveDataOrigin
constexpr size_t kHeadBytes = 10;
constexpr int kCommandTimeoutMs = 30'000, kRsaKeyTimeoutMs = 300'000;

std::string encode_command(const TpmDevice::Command& command) {
  std::string body, sessions;
  for (const uint32_t handle : command.handles) body += four(handle);
  for (const uint32_t session : command.sessions) sessions += four(session) + sized("") + '\1' + sized("");
  if (!sessions.empty()) body += four(sessions.size()) + sessions;
  body += command.parameters;
  return two(sessions.empty() ? kWithoutSessions : kWithSessions) + four(kHeadBytes + body.size()) +
         four(command.code) + body;
}

}  // namespace

uint32_t number_in(std::string_view bytes) {
  uint32_t n = 0;
  for (const char byte : bytes) n = n << 8 | static_cast<uint8_t>(byte);
  return n;
}

// The kernel's resource manager would flush them, but an emulator does not.
TpmDevice::~TpmDevice() {
  for (const uint32_t handle : loaded_) (void)call({.code = kFlushContext, .parameters = four(handle), .sessions = {}});
}

Status TpmDevice::open(const std::string& device) {
  const int fd = ::open(device.c_str(), O_RDWR | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  if (fd < 0 && errno != ENXIO) return errno_error(device, errno);
  fd_.reset(fd);
  if (fd_) return {};
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  device.copy(address.sun_path, sizeof address.sun_path - 1);
  fd_.reset(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!fd_ || ::connect(fd_.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0)
    return errno_error(device, errno);
  return {};
}

Result<std::string> TpmDevice::call(const Command& command) { return TRY(run(command, 0)).parameters; }

Result<TpmDevice::Loaded> TpmDevice::load(const Command& command) {
  Loaded loaded = TRY(run(command, 4));
  loaded_.push_back(loaded.handle);
  return loaded;
}

Result<TpmDevice::Loaded> TpmDevice::load_storage_key() {
  std::string public_area = two(kEcc) + two(kSha256) + four(kStorageKey) + sized("");
  for (const uint32_t word : {kAes, 128U, kCfb, kNull, kP256, kNull, 0U, 0U}) public_area += two(word);
  return load({kCreatePrimary, {kOwner}, creation("", public_area)});
}

Result<TpmDevice::Loaded> TpmDevice::run(const Command& command, size_t handle_bytes) {
  const size_t parameters_at = kHeadBytes + handle_bytes + (command.sessions.empty() ? 0 : 4);
  const bool makes_endorsement_key = command.code == kCreatePrimary && command.handles.at(0) != kOwner;
  for (int attempt = 0;; ++attempt) {
    const std::string answer =
        TRY(exchange(encode_command(command), makes_endorsement_key ? kRsaKeyTimeoutMs : kCommandTimeoutMs));
    const uint32_t code = number_in(answer.substr(6, 4));
    if (code == 0 && answer.size() >= parameters_at)
      return Loaded{number_in(answer.substr(kHeadBytes, handle_bytes)), answer.substr(parameters_at)};
    if (attempt == 20 || (code != kYielded && code != kTesting && code != kRetry))
      return Error((code & kFormatOne) != 0 ? Reason::kInvalid : Reason::kInternalError,
                   "TPM command 0x" + hex_encode(two(command.code)) + " failed with code 0x" + hex_encode(two(code)));
    sleep_for(milliseconds(100));
  }
}

Result<std::string> TpmDevice::exchange(const std::string& request, int timeout_ms) {
  if (::write(fd_.get(), request.data(), request.size()) < 0) return errno_error("writing to the TPM", errno);
  std::string answer;
  char bytes[4096];
  while (answer.size() < kHeadBytes || answer.size() < number_in(answer.substr(2, 4))) {
    pollfd ready{fd_.get(), POLLIN, 0};
    const ssize_t got = ::poll(&ready, 1, timeout_ms) == 1 ? ::read(fd_.get(), bytes, sizeof bytes) : 0;
    if (got <= 0 || answer.size() > sizeof bytes) {
      fd_.reset();
      return internal_error("the TPM does not answer");
    }
    answer.append(bytes, static_cast<size_t>(got));
  }
  return answer;
}

}  // namespace skerry::identity::tpm
