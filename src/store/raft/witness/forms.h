// The bytes of requests, answers and records. Each form has one size, and begins with its version.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "store/raft/witness/rules.h"

namespace skerry::raft::witness {

inline constexpr size_t kSealBytes = 32;
// HMAC-SHA-256.
std::string seal(std::string_view key, std::string_view text);
// In a time that does not tell where they differ.
bool same_seal(std::string_view a, std::string_view b);

std::string number_bytes(uint64_t number);  // eight, the lowest first
uint64_t number_at(std::string_view bytes, size_t offset);

inline constexpr size_t kRequestBytes = 64;
std::string encode_request(const Request& request);
std::optional<Request> decode_request(std::string_view bytes);

// An error travels as its text, which is cut to fit.
inline constexpr size_t kAnswerBytes = 256;
std::string encode_answer(const Result<Answer>& answer);
Result<Answer> decode_answer(std::string_view bytes);

// A record as it lies in its file: with whose it is, a number that grows with each change, and a checksum.
struct Copy {
  uint64_t cluster = 0;
  MemberId witness = 0;
  uint64_t sequence = 0;
  Record record;
  bool operator==(const Copy&) const = default;
};
inline constexpr size_t kCopyBytes = 72 + kSealBytes;
std::string encode_copy(const Copy& copy);
std::optional<Copy> decode_copy(std::string_view bytes);  // none: torn, or of another version

// What a stranger has said, fit for a log or a terminal.
std::string printable_text(std::string_view text);

}  // namespace skerry::raft::witness
