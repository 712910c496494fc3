#include "node/join/tpm.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <cstdint>

#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/os/fd.h"

namespace skerry::identity {
namespace {

// From "TPM 2.0 Library, Part 2: Structures".
constexpr uint32_t kCreatePrimary = 0x131, kCreate = 0x153, kLoad = 0x157, kUnseal = 0x15e, kFlushContext = 0x165;
constexpr uint32_t kOwner = 0x40000001, kPasswordSession = 0x40000009;
constexpr uint32_t kYielded = 0x908, kTesting = 0x90a, kRetry = 0x922;
constexpr uint32_t kAes = 0x06, kKeyedHash = 0x08, kSha256 = 0x0b, kNull = 0x10, kEcc = 0x23, kCfb = 0x43, kP256 = 3;
constexpr uint32_t kStaysHere = 0x452;  // fixedTPM, fixedParent, userWithAuth, noDA: power cuts lock nobody out
constexpr uint32_t kParent = kStaysHere | 0x30020;  // and restricted, decrypt, sensitiveDataOrigin
constexpr size_t kHeadBytes = 10;
constexpr int kPatienceMs = 30000;

std::string two(size_t n) { return {static_cast<char>(n >> 8), static_cast<char>(n)}; }
std::string four(size_t n) { return two(n >> 16) + two(n); }
std::string sized(std::string_view bytes) { return two(bytes.size()).append(bytes); }

uint32_t number_in(std::string_view bytes) {
  uint32_t n = 0;
  for (const char byte : bytes) n = n << 8 | static_cast<uint8_t>(byte);
  return n;
}

// The parameters of both commands that create.
std::string creation(std::string_view secret, const std::string& kind) {
  return sized(sized("") + sized(secret)) + sized(kind) + sized("") + four(0);
}

class Tpm {
 public:
  ~Tpm() {  // the kernel would see to it, an emulator does not
    for (const uint32_t handle : loaded_)
      if (handle != 0) (void)exchange(two(0x8001) + four(kHeadBytes + 4) + four(kFlushContext) + four(handle));
  }

  // Opens it, and makes the parent key.
  Status begin(const std::string& device) {
    fd_.reset(::open(device.c_str(), O_RDWR | O_CLOEXEC | O_NONBLOCK | O_NOCTTY));
    if (!fd_ && errno == ENXIO) {  // a socket
      sockaddr_un address{};
      address.sun_family = AF_UNIX;
      device.copy(address.sun_path, sizeof address.sun_path - 1);
      fd_.reset(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
      if (::connect(fd_.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0)
        return errno_error(device, errno);
    }
    if (!fd_) return errno_error(device, errno);
    std::string kind = two(kEcc) + two(kSha256) + four(kParent) + sized("");
    for (const uint32_t word : {kAes, 128u, kCfb, kNull, kP256, kNull, 0u, 0u}) kind += two(word);
    loaded_[0] = number_in(TRY(call(kCreatePrimary, kOwner, creation("", kind))).substr(0, 4));
    return {};
  }

  Result<std::string> seal(std::string_view secret) {
    const std::string kind = two(kKeyedHash) + two(kSha256) + four(kStaysHere) + sized("") + two(kNull) + sized("");
    const std::string answer = TRY(call(kCreate, loaded_[0], creation(secret, kind)));
    std::string_view rest = std::string_view(answer).substr(4);
    const std::string_view hidden = TRY(take_sized(rest)), open = TRY(take_sized(rest));
    return sized(hidden) + sized(open);
  }

  Result<std::string> unseal(std::string_view sealed) {
    loaded_[1] = number_in(TRY(call(kLoad, loaded_[0], sealed)).substr(0, 4));
    const std::string answer = TRY(call(kUnseal, loaded_[1], ""));
    std::string_view rest = std::string_view(answer).substr(4);
    return std::string(TRY(take_sized(rest)));
  }

 private:
  // With the empty password. What follows the head: a handle or the length of the parameters, so four bytes at least.
  Result<std::string> call(uint32_t command, uint32_t handle, std::string_view parameters) {
    const std::string session = four(kPasswordSession) + sized("") + '\1' + sized("");
    const std::string body = (four(handle) + four(session.size()) + session).append(parameters);
    for (int attempt = 0;; ++attempt) {
      const std::string answer = TRY(exchange(two(0x8002) + four(kHeadBytes + body.size()) + four(command) + body));
      const uint32_t code = number_in(answer.substr(6, 4));
      if (code == 0 && answer.size() >= kHeadBytes + 4) return answer.substr(kHeadBytes);
      if (attempt == 20 || (code != kYielded && code != kTesting && code != kRetry))
        return internal_error("TPM command 0x" + hex_encode(two(command)) + " failed with code 0x" +
                              hex_encode(two(code)));
      sleep_for(milliseconds(100));
    }
  }

  Result<std::string> exchange(const std::string& request) {
    if (::write(fd_.get(), request.data(), request.size()) < 0) return errno_error("writing to the TPM", errno);
    std::string answer;
    char bytes[4096];
    while (answer.size() < kHeadBytes || answer.size() < number_in(answer.substr(2, 4))) {
      pollfd ready{fd_.get(), POLLIN, 0};
      const ssize_t got = ::poll(&ready, 1, kPatienceMs) == 1 ? ::read(fd_.get(), bytes, sizeof bytes) : 0;
      if (got <= 0 || answer.size() > sizeof bytes) {
        fd_.reset();
        return internal_error("the TPM does not answer");
      }
      answer.append(bytes, static_cast<size_t>(got));
    }
    return answer;
  }

  os::Fd fd_;
  uint32_t loaded_[2] = {};  // the parent, and what is sealed
};

}  // namespace

Result<std::string_view> take_sized(std::string_view& bytes) {
  const size_t size = number_in(bytes.substr(0, 2));
  if (bytes.size() < 2 + size) return internal_error("the TPM's answer is too short");
  const std::string_view taken = bytes.substr(2, size);
  bytes.remove_prefix(2 + size);
  return taken;
}

Result<std::string> seal_to_tpm(const std::string& device, std::string_view secret) {
  Tpm tpm;
  TRY(tpm.begin(device));
  return tpm.seal(secret);
}

Result<std::string> unseal_from_tpm(const std::string& device, std::string_view sealed) {
  Tpm tpm;
  TRY(tpm.begin(device));
  return tpm.unseal(sealed);
}

}  // namespace skerry::identity
