// RecordCipher: the protection of TLS 1.3 records (RFC 8446, sections 5.2, 5.3, 7.2 and 7.3) in both directions of one
// connection. The algorithms are OpenSSL's. It does no I/O, and one thread owns it. Internal to http.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

struct evp_cipher_ctx_st;

namespace skerry::http {

// What a handshake has agreed on for one direction.
struct TrafficSecret {
  std::array<unsigned char, 48> bytes{};  // SHA-256 uses the first 32
  uint64_t records = 0;                   // that it has protected so far
};

class RecordCipher {
 public:
  static constexpr size_t kHeaderBytes = 5, kTagBytes = 16, kMaxContentBytes = 16 << 10;
  static constexpr size_t kOverheadBytes = kHeaderBytes + 1 + kTagBytes;
  static constexpr size_t kMaxRecordBytes = kHeaderBytes + kMaxContentBytes + 256;
  enum class Type : uint8_t { kAlert = 21, kHandshake = 22, kData = 23 };
  struct Content {
    Type type;  // may be any number
    size_t size;
  };

  // `suite` is the number of a TLS 1.3 cipher suite. Without a known one, usable() is false.
  RecordCipher(uint16_t suite, const TrafficSecret& reading, const TrafficSecret& writing);
  ~RecordCipher();
  RecordCipher(const RecordCipher&) = delete;
  RecordCipher& operator=(const RecordCipher&) = delete;
  bool usable() const { return context_ != nullptr; }

  // Encrypts the `size` bytes at record + kHeaderBytes in place, into a record of size + kOverheadBytes.
  [[nodiscard]] bool seal(Type type, char* record, size_t size);
  // Decrypts a whole record to `content`, which has room for all but its header and tag, and may be the place behind
  // the header. Returns nothing if the record is not authentic. One that holds only padding has type 0.
  std::optional<Content> open(std::string_view record, char* content);

  uint64_t records_sealed() const { return writing_.secret.records; }  // with the current key

  // These advance to the next secret, after a KeyUpdate message.
  [[nodiscard]] bool update_reading_key() { return update(reading_); }
  [[nodiscard]] bool update_writing_key() { return update(writing_); }

 private:
  struct Suite;
  struct Direction {
    TrafficSecret secret;
    std::array<unsigned char, 32> key{};
    std::array<unsigned char, 12> iv{};
  };
  bool expand(const TrafficSecret& secret, std::string_view label, unsigned char* out, size_t size) const;
  bool derive_keys(Direction& direction);
  bool update(Direction& direction);
  bool begin_record(Direction& direction, const char* header);

  const Suite* suite_ = nullptr;
  // Both directions share it, because it takes 1.2 KB and changing its key takes less than a microsecond.
  evp_cipher_ctx_st* context_ = nullptr;
  const Direction* keyed_for_ = nullptr;
  Direction reading_, writing_;
};

}  // namespace skerry::http
