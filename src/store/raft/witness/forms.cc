#include "store/raft/witness/forms.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>

#include <initializer_list>
#include "lib/crypto/sha256.h"

namespace skerry::raft::witness {
namespace {

constexpr uint64_t kFormVersion = 1;
enum Outcome : uint64_t { kRefused = 0, kGranted = 1, kFailed = 2 };

std::string form_of(std::initializer_list<uint64_t> numbers) {
  std::string out = number_bytes(kFormVersion);
  for (const uint64_t number : numbers) out += number_bytes(number);
  return out;
}

bool is_form(std::string_view bytes, size_t size) {
  return bytes.size() == size && number_at(bytes, 0) == kFormVersion;
}

std::string record_bytes(const Record& r) {
  return form_of({r.term, r.vote, r.alone.term, r.alone.subterm, r.keeper}).substr(8);
}

Record record_at(std::string_view bytes, size_t offset) {
  auto field = [&](size_t i) { return number_at(bytes, offset + 8 * i); };
  return {field(0), field(1), {field(2), field(3)}, field(4)};
}

}  // namespace

std::string seal(std::string_view key, std::string_view text) {
  std::string inner = key.size() > SHA256_CBLOCK ? crypt::sha256(key) : std::string(key);
  inner.resize(SHA256_CBLOCK);
  std::string outer = inner;
  for (char& c : inner) c ^= 0x36;
  for (char& c : outer) c ^= 0x5c;
  return crypt::sha256(outer + crypt::sha256(inner.append(text)));
}

bool same_seal(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string number_bytes(uint64_t number) {
  std::string out;
  for (int i = 0; i < 8; ++i) out += static_cast<char>(number >> (8 * i));
  return out;
}

uint64_t number_at(std::string_view bytes, size_t offset) {
  uint64_t number = 0;
  for (size_t i = 0; i < 8 && offset + i < bytes.size(); ++i)
    number |= uint64_t{static_cast<uint8_t>(bytes[offset + i])} << (8 * i);
  return number;
}

std::string encode_request(const Request& r) {
  return form_of({static_cast<uint64_t>(r.ask), r.cluster, r.witness, r.from, r.term, r.era.term, r.era.subterm});
}

std::optional<Request> decode_request(std::string_view bytes) {
  auto field = [&](size_t i) { return number_at(bytes, 8 + 8 * i); };
  if (!is_form(bytes, kRequestBytes) || field(0) > static_cast<uint64_t>(Ask::kAlone)) return {};
  return Request{static_cast<Ask>(field(0)), field(1), field(2), field(3), field(4), {field(5), field(6)}};
}

std::string encode_answer(const Result<Answer>& answer) {
  std::string out = answer ? form_of({answer->granted ? kGranted : kRefused}) + record_bytes(answer->record)
                           : form_of({kFailed}) + answer.error().message;
  out.resize(kAnswerBytes);
  return out;
}

Result<Answer> decode_answer(std::string_view bytes) {
  const uint64_t outcome = number_at(bytes, 8);
  if (!is_form(bytes, kAnswerBytes) || outcome > kFailed)
    return internal_error("the witness responded with an unknown protocol version");
  if (outcome == kFailed) return Error(Reason::kServiceUnavailable, printable_text(bytes.substr(16)));
  return Answer{outcome == kGranted, record_at(bytes, 16)};
}

std::string encode_copy(const Copy& copy) {
  const std::string body = form_of({copy.cluster, copy.witness, copy.sequence}) + record_bytes(copy.record);
  return body + crypt::sha256(body);
}

std::optional<Copy> decode_copy(std::string_view bytes) {
  const Copy copy{number_at(bytes, 8), number_at(bytes, 16), number_at(bytes, 24), record_at(bytes, 32)};
  if (encode_copy(copy) != bytes) return {};
  return copy;
}

std::string printable_text(std::string_view text) {
  std::string out(text.substr(0, kAnswerBytes).substr(0, text.find('\0')));
  for (char& c : out)
    if (c < ' ' || c > '~') c = '?';
  return out;
}

}  // namespace skerry::raft::witness
